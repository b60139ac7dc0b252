# Installs a cluster, and changes nothing when it runs again (docs/operations/ansible.md):
#   ansible-playbook --inventory inventory.yml install.yml
- name: Install the packages
  hosts: units:off_site
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # An upgrade has its own procedure, so packages that are installed stay as they are.
    - name: Look for the packages
      ansible.builtin.command: dpkg-query --show --showformat '${db:Status-Status} ' plantaod plantao
      register: packages
      changed_when: false
      failed_when: false

    - name: Add the packages
      when: packages.stdout.split() != ['installed', 'installed']
      block:
        - name: Copy the packages
          ansible.builtin.copy:
            src: "{{ query('fileglob', plantao_packages ~ '/' ~ item ~ '_*.deb') | sort | last }}"
            dest: /var/cache/apt/archives/{{ item }}.deb
            mode: "644"
          loop: [plantaod, plantao]

        - name: Install them
          ansible.builtin.apt:
            deb: /var/cache/apt/archives/{{ item }}.deb
          loop: [plantaod, plantao]

    - name: Look for a node
      ansible.builtin.stat:
        path: /etc/plantao/plantaod.toml
      register: node

    # `plantaod setup` learns only from the CA drive that a cluster exists.
    - name: Require the CA drive once the cluster exists
      ansible.builtin.assert:
        that: >-
          (plantao_ca ~ '/ca.crt') is file or
          (plantao_recovery_key is not file and (inventory_hostname == plantao_first or not node.stat.exists))
        fail_msg: A cluster exists already, but its CA is not in {{ plantao_ca }}. Mount the CA drive there.
        quiet: true

    - name: Require the folders on this computer
      ansible.builtin.assert:
        that: item is directory
        fail_msg: "{{ item }} is missing. Mount the drive."
        quiet: true
      loop: ["{{ plantao_ca }}", "{{ plantao_secrets }}"]
      run_once: true

- name: Create the cluster
  hosts: units[0]
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare the server
      ansible.builtin.import_tasks: tasks/mount.yml

    # With this public file, setup refuses to create a second cluster on a server that was wiped.
    - name: Show the server its cluster's root certificate
      ansible.builtin.copy:
        src: "{{ plantao_ca }}/ca.crt"
        dest: "{{ plantao_memory }}/ca/"
        mode: "600"
        force: false
      when: (plantao_ca ~ '/ca.crt') is file
      changed_when: false

    - name: Run plantaod setup
      ansible.builtin.command:
        argv: "{{ ['plantaod', 'setup'] + plantao_server + flags }}"
      vars:
        flags:
          - --network={{ plantao_cluster }}
          - --authority={{ plantao_memory }}/ca
          - --recovery-file={{ plantao_memory }}/recovery-key
          - --card-file={{ plantao_memory }}/unlock-code-{{ inventory_hostname }}
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).changed

    - name: Look for a new CA
      ansible.builtin.find:
        paths: ["{{ plantao_memory }}", "{{ plantao_memory }}/ca"]
      register: made

    # ca.crt comes first, so that this computer never has a recovery key without it.
    - name: Fetch the CA, the recovery key and the unlock code
      ansible.builtin.fetch:
        src: "{{ item }}"
        dest: "{{ plantao_ca if item | dirname | basename == 'ca' else plantao_secrets }}/"
        flat: true
      loop: "{{ [plantao_memory ~ '/ca/ca.crt'] + made.files | map(attribute='path') | list }}"
      when: made.matched > 1
      no_log: true

    - name: Hide them from other users
      ansible.builtin.command: chmod -R go= {{ plantao_ca | quote }} {{ plantao_secrets | quote }}
      delegate_to: localhost
      when: made.matched > 1
      changed_when: true

    - name: Clean up
      ansible.builtin.import_tasks: tasks/unmount.yml

    - name: Give this computer its access
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['context', 'setup', hostvars[plantao_first].ansible_host] + plantao_signing }}"
      delegate_to: localhost
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).changed

# The off-site server comes first, because the units behind NAT reach each other only through it.
- name: Add the other servers
  hosts: off_site:units:!units[0]
  serial: 1
  gather_facts: false
  any_errors_fatal: true
  vars:
    is_unit: "{{ inventory_hostname in groups.units }}"
    # Neither file is a secret. Once a server has joined, `member add` writes no further answer.
    files: "{{ playbook_dir }}/joins/{{ inventory_hostname }}"
    adding: "{{ plantao_cli + ['member', 'add', inventory_hostname] + ([] if is_unit else ['--off-site']) }}"
  tasks:
    - name: Prepare the server
      ansible.builtin.import_tasks: tasks/mount.yml

    - name: Show the server its cluster's root certificate
      ansible.builtin.copy:
        src: "{{ plantao_ca }}/ca.crt"
        dest: "{{ plantao_memory }}/"
        mode: "600"
      changed_when: false

    - name: Write the request
      ansible.builtin.command:
        argv: "{{ ['plantaod', 'join'] + plantao_server + flags }}"
      vars:
        flags:
          - --request={{ plantao_memory }}/request
          - --ca={{ plantao_memory }}/ca.crt
          - "{{ '--card-file=' ~ plantao_memory ~ '/unlock-code' if is_unit else '--off-site' }}"
      register: request
      changed_when: request.rc == 0 and (request.stdout | from_json).changed

    - name: Note whether the server has yet to join
      ansible.builtin.set_fact:
        is_new: "{{ (request.stdout | from_json).kind == 'join_request' }}"

    - name: Fetch the request
      ansible.builtin.fetch:
        src: "{{ plantao_memory }}/request"
        dest: "{{ files }}.request"
        flat: true
      when: is_new

    # The request's code in the name keeps a wiped server from overwriting the unlock code of its former disk.
    - name: Fetch the unlock code
      ansible.builtin.fetch:
        src: "{{ plantao_memory }}/unlock-code"
        dest: "{{ plantao_secrets }}/unlock-code-{{ inventory_hostname }}-{{ (request.stdout | from_json).code }}"
        flat: true
        fail_on_missing: false
      when: is_new and is_unit
      no_log: true

    - name: Clean up
      ansible.builtin.import_tasks: tasks/unmount.yml

    - name: Join
      when: is_new
      block:
        - name: Sign the request
          ansible.builtin.command:
            argv: "{{ adding + plantao_signing + ['--request', files ~ '.request', '--answer', files ~ '.answer'] }}"
          delegate_to: localhost
          register: result
          changed_when: result.rc == 0 and (result.stdout | from_json).changed

        - name: Copy the answer
          ansible.builtin.copy:
            src: "{{ files }}.answer"
            dest: /run/plantao.answer
            mode: "600"

        - name: Take the answer
          ansible.builtin.command: plantaod join --answer /run/plantao.answer --output json
          register: result
          changed_when: result.rc == 0 and (result.stdout | from_json).changed

    - name: Wait until the node has caught up
      ansible.builtin.command:
        argv: "{{ adding }}"
      delegate_to: localhost
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).changed

- name: Register the clinic
  hosts: units
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the unit
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['unit', 'add', inventory_hostname, '--name', plantao_unit] }}"
      delegate_to: localhost
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).write.changed

    - name: Add its rooms
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['room', 'add', item.key, '--unit', inventory_hostname, '--name', item.value] }}"
      loop: "{{ plantao_rooms | dict2items }}"
      delegate_to: localhost
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).write.changed

    - name: Add its professionals
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['practitioner', 'add', item.key, '--unit', inventory_hostname, '--name', item.value] }}"
      loop: "{{ plantao_practitioners | dict2items }}"
      loop_control: { label: "{{ item.key }}" }
      delegate_to: localhost
      register: result
      changed_when: result.rc == 0 and (result.stdout | from_json).write.changed

- name: Set up people, e-mail and the backup
  hosts: localhost
  gather_facts: false
  tasks:
    - name: List the people
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['person', 'list'] }}"
      register: people
      changed_when: false

    # The manager owns everybody who is known already. Inviting a person who has left would let them in again.
    # A sign-up link is a secret, so it goes straight into a file.
    - name: Invite the new ones
      ansible.builtin.shell: >-
        umask 077 && {{ plantao_cli | join(' ') }} person invite {{ item.login | quote }}
        --name {{ item.name | quote }} --role {{ item.role | quote }}
        >{{ (plantao_secrets ~ '/link-' ~ item.login ~ '.json') | quote }}
      loop: "{{ plantao_people }}"
      loop_control: { label: "{{ item.login }}" }
      when: item.login not in (people.stdout | from_json).people | map(attribute='login')
      changed_when: true

    - name: Set the e-mail account
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['notice', 'set'] + flags }}"
      vars:
        flags: "{{ plantao_mail.keys() | map('replace', '_', '-') | map('regex_replace', '^', '--') | zip(plantao_mail.values()) | flatten }}"
      register: mail
      changed_when: mail.rc == 0 and (mail.stdout | from_json).changed

    - name: List the backups
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['backup', 'status'] }}"
      register: backups
      changed_when: false
      failed_when: backups.stdout == ''

    - name: Note whether this is the first run to get this far
      ansible.builtin.set_fact:
        lacks_backup: "{{ (backups.stdout | from_json).copies | selectattr('restorable') | length == 0 }}"

    - name: Send a test e-mail from every node
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['notice', 'test'] }}"
      when: mail is changed or lacks_backup
      changed_when: true

    - name: Run the first backup
      ansible.builtin.command:
        argv: "{{ plantao_cli + ['backup', 'attach', plantao_backup, '--country', plantao_country] }}"
      when: lacks_backup
      changed_when: true

- name: Set up Prometheus
  hosts: monitoring
  gather_facts: false
  tasks:
    - name: Install it
      ansible.builtin.apt:
        name: prometheus
        install_recommends: false

    - name: Copy the alert rules
      ansible.builtin.copy:
        src: ../prometheus/rules.yml
        dest: /etc/prometheus/plantao-rules.yml
        mode: "644"

    - name: List the nodes
      ansible.builtin.template:
        src: prometheus.yml.j2
        dest: /etc/prometheus/prometheus.yml
        mode: "644"

    - name: Start it
      ansible.builtin.systemd_service:
        name: prometheus
        state: started
        enabled: true

    # A handler would be lost with a run that is interrupted, and a reload of unchanged files does no harm.
    - name: Load the files
      ansible.builtin.systemd_service:
        name: prometheus
        state: reloaded
      changed_when: false
