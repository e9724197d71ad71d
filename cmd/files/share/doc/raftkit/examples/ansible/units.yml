# units.yml - the files that services.yml writes, and which hosts get them

# In a unit, systemd would give its own meaning to `;', `%' and `$' in the user's commands.
scripts:
  - name: raftkit-nightly
    wanted: "{{ nightly_commands != '' }}"
    text: |
      #!/bin/sh -e
      {{ nightly_commands }}

  - name: raftkit-on-failure
    wanted: "{{ failure_commands != '' }}"
    text: |
      #!/bin/sh -e
      {{ failure_commands }}

  - name: raftkit-watch
    wanted: "{{ is_member or ships }}"
    text: |
      #!/bin/sh
      # raftkit-watch [TIME] - repeat the checks of the playbook's last run, and check the jobs
      #
      # Each shipper must have sent a probe line within TIME; the default is `1 hour'.
      export RAFT_CLUSTER={{ cluster_status.cluster }} TERM=dumb PATH=/usr/local/sbin:/usr/sbin:/usr/bin
      status=0
      {% if ships %}
      raftkit-{{ shipper_check }} || status=1
      {% endif %}
      {% if is_member %}
      raftkit-{{ member_check }} || status=1
      raftkit-{{ cluster_check }} 10s || status=1
      raftkit-verify-probes.sh "$@" || status=1
      raft-status --work --plugin -t 10s || status=1
      {% endif %}
      {% if backs_up %}
      raftkit-{{ backup_check }} || status=1
      {% endif %}
      exit $status

  - name: raftkit-verify-member.sh
    wanted: "{{ is_member }}"
    text: "{{ lookup('file', 'scripts/verify-member.sh', rstrip=false) }}"

  - name: raftkit-verify-cluster.sh
    wanted: "{{ is_member }}"
    text: "{{ lookup('file', 'scripts/verify-cluster.sh', rstrip=false) }}"

  - name: raftkit-verify-probes.sh
    wanted: "{{ is_member }}"
    text: "{{ lookup('file', 'scripts/verify-probes.sh', rstrip=false) }}"

  - name: raftkit-verify-backup.sh
    wanted: "{{ backs_up }}"
    text: "{{ lookup('file', 'scripts/verify-backup.sh', rstrip=false) }}"

  - name: raftkit-verify-shipper.sh
    wanted: "{{ ships }}"
    text: "{{ lookup('file', 'scripts/verify-shipper.sh', rstrip=false) }}"

on_failure: "{{ 'OnFailure=raftkit-on-failure@%n.service' if failure_commands != '' else '' }}"

units:
  # A restore changes the cluster's id. That changes this unit, and so restarts the shipper.
  - name: raftkit-ship.service
    wanted: "{{ ships }}"
    text: |
      [Unit]
      Description=Ship this host's logs to raftkit
      ConditionPathExists=/usr/bin/raft-ship
      {{ on_failure }}

      [Service]
      User=raftkit-ship
      SupplementaryGroups=adm
      ExecStart=raft-ship -f --many -k logs/{{ inventory_hostname }} --cluster-id={{ cluster_status.cluster }} \
          --state=/var/lib/raftkit-ship/state /var/log/raftkit-probe \
          {{ ship_arguments | map('to_json', ensure_ascii=false) | join(' ')
             | replace('%', '%%') | replace('$', '$$') }}
      NotifyAccess=main
      Restart=always
      RestartSec=5
      RestartPreventExitStatus=2 8 9

      [Install]
      WantedBy=multi-user.target

  # Without these lines, a host with quiet logs would look like one whose shipper is stuck.
  - name: raftkit-probe.timer
    wanted: "{{ ships }}"
    text: |
      [Timer]
      OnCalendar=*:0/20
      # A host that was off would otherwise count as silent for up to 20 minutes more.
      OnBootSec=0

      [Install]
      WantedBy=timers.target

  - name: raftkit-probe.service
    wanted: "{{ ships }}"
    text: |
      [Unit]
      Description=Give raftkit's shipper a line to ship

      [Service]
      Type=oneshot
      ExecStart=sh -c 'date -u -Ins >>/var/log/raftkit-probe'

  - name: raftkit-nightly.timer
    wanted: "{{ nightly_commands != '' }}"
    text: |
      [Timer]
      OnCalendar=04:00

      [Install]
      WantedBy=timers.target

  - name: raftkit-nightly.service
    wanted: "{{ nightly_commands != '' }}"
    text: |
      [Unit]
      Description=The nightly job, on one of the hosts
      Wants=network-online.target raftkit.target
      After=network-online.target raftkit.target
      {{ on_failure }}

      [Service]
      Type=oneshot
      ExecStart=raft-once -v -t 2h --every=1d nightly -- /usr/local/sbin/raftkit-nightly
      KillMode=mixed

  - name: raftkit-watch.timer
    wanted: "{{ is_member or ships }}"
    text: |
      [Timer]
      OnCalendar=*:30

      [Install]
      WantedBy=timers.target

  - name: raftkit-watch.service
    wanted: "{{ is_member or ships }}"
    text: |
      [Unit]
      Description=Check raftkit's cluster, jobs, backups and shippers
      {{ on_failure }}

      [Service]
      Type=oneshot
      ExecStart=/usr/local/sbin/raftkit-watch
      # A check that hangs, as on a dead NFS server, would keep all later ones from starting.
      TimeoutStartSec=30min

  - name: raftkit-on-failure@.service
    wanted: "{{ failure_commands != '' }}"
    text: |
      [Unit]
      Description=Report the failure of %i

      [Service]
      Type=oneshot
      # From version 254 on, systemd also starts this unit before each automatic restart.
      ExecCondition=sh -c 'systemctl show -p ActiveState -p Restart %i | grep -qxe ActiveState=failed -e Restart=no'
      ExecStartPre=-journalctl --sync
      ExecStart=sh -c 'journalctl -q -n 20 -u %i | /usr/local/sbin/raftkit-on-failure %i'
      TimeoutStartSec=30min
      # mail(1) may leave the delivery to a process in the background.
      KillMode=process
