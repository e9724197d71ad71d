# inventory.yml - the hosts of site.yml, and their settings

all:
  children:
    # Three or more. A member needs a fixed address. If its host has several addresses, or
    # the others reach it by name, give it a variable such as `raftkit_address: host1.example.net'.
    # One member may have `raftkit_witness: true'; see raftkit-witness(7).
    raftkit_members:
      hosts:
        host1:
        host2:
        host3:
    # Any number, or none. A host's name goes into its certificates, so it may have at most
    # 59 characters, and cannot be an IPv6 address; give that in `ansible_host'.
    raftkit_clients:
      hosts:
        web1:
        web2:
  # Every variable is optional. Without any, you get a cluster with nightly backups.
  vars:
    # The members' setting `keep'; see raft-node(1). Allow disk space for twice the size, and for
    # BACKUP_KEEP + 1 backups. Each is a copy of the whole log, which -z compresses.
    raftkit_keep: ["logs/*=30d,20GiB"]
    # Each member but a witness makes a backup every night, unless this is `false'. The settings
    # are those of member.backup among the examples.
    raftkit_backup:
      BACKUP_DIR: /var/lib/raftkit/backup
      BACKUP_KEEP: 14
      BACKUP_OPTIONS: -z
    # The logs that each host ships. The group adm must be able to read them.
    raftkit_logs: ["/var/log/*.log"]
    # Logs and directories to leave out; see --exclude in raft-ship(1).
    raftkit_logs_exclude: []
    # One host runs these shell commands each night, as root. They must work on all hosts.
    raftkit_nightly: raft-append --print=none -k nightly done
    # A host runs these shell commands as root when a unit of the playbook fails. $1 is the unit,
    # and standard input has its last messages. For example: mail -s "$1 has failed" root
    raftkit_on_failure: ""
    # Your services that use raftkit, such as workers. They are restarted after an upgrade.
    raftkit_services: []
    # How long to wait for a healthy cluster, before and after a member is restarted, and at the end.
    raftkit_wait: 10m
    # Whether the packages may be older than those installed; read raftkit-upgrade(7) first.
    raftkit_downgrade: false
