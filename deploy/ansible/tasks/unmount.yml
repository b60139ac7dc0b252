- name: Erase the secrets from the server
  ansible.builtin.shell: umount {{ plantao_memory }} && rmdir {{ plantao_memory }}
  changed_when: false
