# Replace every value with yours. docs/operations/ansible.md explains the example.
all:
  vars:
    ansible_user: root
    plantao_cluster: estetica-sul
    plantao_country: BR

    # Folders on this computer, which must exist.
    plantao_packages: ../../target/debian
    plantao_ca: /media/autoridade
    plantao_secrets: /media/segredos
    plantao_backup: /media/backup

    plantao_mail:
      smtp: smtp.example:587
      user: avisos
      password_file: "{{ plantao_secrets }}/smtp-password"
      from: avisos@clinica.example
      to: dona@clinica.example
      contact: "TI: 11 5555-0100"

    plantao_people:
      - { login: renata, name: Renata Lima, role: manager }
      - { login: paulo, name: Paulo Nunes, role: dpo }

  # `ansible_host` is the address at which this computer and Prometheus reach a server, for example through a VPN.
  # `plantao_host` is a unit's address in its local network, and the public address of the off-site server.
  children:
    off_site:
      hosts:
        cofre: { ansible_host: 10.9.0.3, plantao_host: 203.0.113.3 }

    # The first unit creates the cluster. Keep it first.
    units:
      hosts:
        centro:
          ansible_host: 10.9.0.1
          plantao_host: 192.168.0.10
          plantao_unit: Unidade Centro
          plantao_rooms: { centro-sala-1: Sala 1, centro-sala-2: Sala 2 }
          plantao_practitioners: { centro-prof-1: Eduardo Rocha }
        jardins:
          ansible_host: 10.9.0.2
          plantao_host: 192.168.0.10
          plantao_unit: Unidade Jardins
          plantao_rooms: { jardins-sala-1: Sala 1 }
          plantao_practitioners: { jardins-prof-1: Marina Alves }
        moema:
          ansible_host: 10.9.0.4
          plantao_host: 192.168.0.10
          plantao_unit: Unidade Moema
          plantao_rooms: { moema-sala-1: Sala 1 }
          plantao_practitioners: { moema-prof-1: Júlia Reis }

    # The playbook replaces the configuration of this host's Prometheus.
    monitoring:
      hosts:
        monitor: { ansible_host: 10.9.0.5 }
