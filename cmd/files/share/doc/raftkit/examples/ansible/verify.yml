# verify.yml - the part of site.yml that fails unless the site works

- name: Check the result
  hosts: raftkit_members:raftkit_clients
  become: true
  gather_facts: false
  vars_files: [defaults.yml]
  environment:
    RAFT_CLUSTER: "{{ cluster_status.cluster }}"
    # Ansible gives a script a terminal. A pager would wait there for ever.
    TERM: dumb
  module_defaults:
    ansible.builtin.script:
      executable: /bin/bash
  vars:
    checks_site: "{{ inventory_hostname == inviter and ansible_limit is not defined }}"
  tasks:
    - name: Run the checks
      block:
        - name: List the certificates
          ansible.builtin.command: raft-cert list -J /var/lib/raftkit/tls
          when: checks_site
          check_mode: false
          changed_when: false
          register: certificates

        # This is no failure, as people and other services have certificates, too.
        - name: Name the clients that are not in the inventory
          ansible.builtin.debug:
            msg: >-
              These clients have a certificate, but are not in the inventory: {{ others | join(', ') }}.
              To retire one, run on a member: raft-cert revoke /var/lib/raftkit/tls NAME.
              For ship-HOST, also run: raft-append --delete -k logs/HOST/raftkit-probe
          vars:
            known: "{{ groups.raftkit_members + groups.raftkit_clients | default([]) }}"
            others: >-
              {{ certificates.stdout_lines | map('from_json') | rejectattr('revoked')
                 | rejectattr('token', 'defined') | map(attribute='name') | reject('match', 'member ') | list
                 | difference(known + known | map('regex_replace', '^', 'ship-') | list) | sort }}
          when: checks_site and others | length > 0

        - name: Check that a witness of the inventory is one
          ansible.builtin.fail:
            msg: >-
              member {{ member_id }} is a data member. To make it a witness, run `raft-setup remove
              {{ member_id }}' on another member and `raft-setup reset' here, and then the playbook
          when: is_member and inventory_hostname in witnesses and not is_witness

        - name: Check that the member votes, and has the inventory's address
          ansible.builtin.script:
            cmd: scripts/{{ member_check }}
          when: is_member
          check_mode: false
          changed_when: false

        - name: Check that the cluster has the inventory's members, and has no fault
          ansible.builtin.script:
            cmd: scripts/{{ cluster_check }} {{ health_timeout }}
          when: checks_site
          check_mode: false
          changed_when: false

        - name: Ask which members the client reaches
          ansible.builtin.command: raft-status -J -t 10s
          when: not is_member and not ansible_check_mode
          changed_when: false
          # Status 1 means that the cluster is degraded, which the check above reports.
          failed_when: census.rc not in [0, 1]
          register: census

        - name: Check that the client does not depend on one member
          ansible.builtin.fail:
            msg: >-
              this host reaches only one member, and would be cut off without it. Let it connect to
              {{ indirect | map(attribute='address') | join(' and ') }}
          vars:
            up: "{{ census.stdout_lines | default([]) | map('from_json') | selectattr('reachable') | list }}"
            indirect: "{{ up | selectattr('indirect', 'defined') | list }}"
          when: indirect | length > 0 and up | length - indirect | length < 2

        - name: Check that the member can make a backup
          ansible.builtin.script:
            cmd: scripts/back-up.sh {{ member_id }}
          when: backs_up and not ansible_check_mode
          register: result
          changed_when: "'changed:' in result.stdout"

        - name: Check that the member has a recent backup
          ansible.builtin.script:
            cmd: scripts/{{ backup_check }}
          when: backs_up and not ansible_check_mode
          changed_when: false

        - name: Check that the shipper can ship all its logs, and that a line arrives
          ansible.builtin.script:
            cmd: scripts/{{ shipper_check }}
          when: ships and not ansible_check_mode
          changed_when: false

        # This comes after each shipper of the run has sent a probe line.
        - name: Check that no other shipper is silent
          ansible.builtin.script:
            cmd: scripts/verify-probes.sh
          when: checks_site and not ansible_check_mode
          changed_when: false

        - name: Look for problems of jobs and queues, and for other warnings
          ansible.builtin.command: raft-status --work --plugin -t 10s
          when: checks_site
          check_mode: false
          changed_when: false
          failed_when: false
          register: warnings

        - name: Print what fails raftkit-watch, but no run
          ansible.builtin.debug:
            msg: "{{ warnings.stdout }}"
          when: checks_site and warnings.rc != 0

      # Ansible prints a failure as one long line of JSON. This module prints a list line by line.
      rescue:
        - name: Say what has failed, and what to do
          ansible.builtin.assert:
            that: false
            fail_msg: "{{ failure.stdout_lines | default([]) or failure.stderr_lines | default([]) or failure.msg }}"
          vars:
            failure: "{{ ansible_failed_result }}"
