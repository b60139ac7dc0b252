# A run that was interrupted has left the mount in place, with the secrets that this run must still fetch.
- name: Mount memory for the secrets
  ansible.builtin.shell: >-
    mountpoint --quiet {{ plantao_memory }} ||
    mount --mkdir --types ramfs --options mode=700 secrets {{ plantao_memory }}
  changed_when: false
