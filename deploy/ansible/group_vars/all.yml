# Values that the plays share. Yours are in inventory.yml.
plantao_first: "{{ groups.units[0] }}"
plantao_recovery_key: "{{ plantao_secrets }}/recovery-key"
# A file system in a server's memory, for the secrets that its installation creates.
plantao_memory: /media/plantao-install
plantao_cli: [plantao, --no-input, --output, json]
plantao_signing: [--dir, "{{ plantao_ca }}", --recovery-file, "{{ plantao_recovery_key }}"]
plantao_server:
  - --output=json
  - --name={{ inventory_hostname }}
  - --host={{ plantao_host }}
  - --country={{ plantao_country }}
  - --set=listen.metrics="{{ ansible_host }}:7403"
