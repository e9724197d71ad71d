# defaults.yml - the inventory's variables with their defaults; inventory.yml explains them
#
# They have other names here, as a playbook's variables override those of an inventory.

keep_rules: "{{ [raftkit_keep | default([], true)] | flatten }}"
backs_up: >-
  {{ is_member and not is_witness
     and raftkit_backup | default(true) | string | lower not in ['false', 'no', 'off', '0'] }}
backup_settings: "{{ raftkit_backup if raftkit_backup | default(true) is mapping else {} }}"
log_patterns: "{{ [raftkit_logs | default([], true)] | flatten }}"
log_exclusions: "{{ [raftkit_logs_exclude | default([], true)] | flatten }}"
nightly_commands: "{{ raftkit_nightly | default('', true) }}"
failure_commands: "{{ raftkit_on_failure | default('', true) }}"
own_services: "{{ [raftkit_services | default([], true)] | flatten }}"
health_timeout: "{{ raftkit_wait | default('10m', true) }}"
may_downgrade: "{{ raftkit_downgrade | default(false) | bool }}"

is_member: "{{ inventory_hostname in groups.raftkit_members }}"
ships: "{{ log_patterns | length > 0 }}"
ship_arguments: "{{ log_exclusions | map('regex_replace', '^', '--exclude=') | list + log_patterns }}"

# The checks in the directory `scripts', with their arguments. A run and raftkit-watch use them.
member_check: verify-member.sh {{ member_id }} {{ raftkit_address | default('', true) | quote }}
backup_check: verify-backup.sh {{ member_id }}
shipper_check: verify-shipper.sh {{ inventory_hostname }} {{ ship_arguments | map('quote') | join(' ') }}
cluster_check: verify-cluster.sh {{ groups.raftkit_members | length }}
