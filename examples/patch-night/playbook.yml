# Patches a cluster unattended. The operator drains and reboots the nodes, and this playbook passes the gates.
# The inventory needs a group `proxmox` with all nodes, under their names in Proxmox.
# Usage: ansible-playbook --inventory inventory.ini playbook.yml
- name: Patch the Proxmox nodes
  hosts: localhost
  gather_facts: false
  vars:
    cslb_namespace: pve-cslb-system
    kubectl: kubectl --namespace {{ cslb_namespace | quote }}
    poll_seconds: 10
    max_polls: 2160 # six hours for each drain or reboot
  tasks:
    - name: Create the maintenance
      ansible.builtin.command: "{{ kubectl }} apply --filename {{ (playbook_dir ~ '/maintenance.yaml') | quote }}"

    # Each node has two gates. The last round waits for the end.
    - name: Attend the gates
      ansible.builtin.include_tasks: gate.yml
      loop: "{{ range(2 * groups.proxmox | length + 1) | list }}"

    - name: Check that every node is done
      ansible.builtin.assert:
        that: "'Complete' in conditions"
        fail_msg: The maintenance has more nodes than the group `proxmox`. Add them, and run this again.

    - name: Remove the maintenance, so that the next run reboots again
      ansible.builtin.command: "{{ kubectl }} delete nmaint patch-night"
