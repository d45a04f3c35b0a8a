# Waits for the next gate, takes its step, and passes or fails it.
- name: Wait for a gate without an answer, or for the end
  ansible.builtin.command: "{{ kubectl }} get nmaint patch-night --output json"
  register: reading
  changed_when: false
  vars:
    seen: "{{ reading.stdout | from_json }}"
    types: "{{ seen.status.conditions | default([]) | selectattr('status', 'eq', 'True') | map(attribute='type') }}"
  until: >-
    reading.rc == 0 and ('Complete' in types or 'Stalled' in types
    or 'AtGate' in types and seen.status.gate.id not in (seen.metadata.annotations | default({})).values())
  retries: "{{ max_polls }}"
  delay: "{{ poll_seconds }}"

- name: Read the status
  ansible.builtin.set_fact:
    gate: "{{ status.gate | default({}) }}"
    conditions: "{{ status.conditions | selectattr('status', 'eq', 'True') | items2dict('type', 'message') }}"
  vars:
    status: "{{ (reading.stdout | from_json).status }}"

- name: Stop if the maintenance needs a person
  ansible.builtin.fail:
    msg: "{{ conditions.Stalled }}"
  when: "'Stalled' in conditions"

- name: Take the step
  when: "'AtGate' in conditions"
  vars:
    annotate: "{{ kubectl }} annotate --overwrite --field-manager cslb nmaint patch-night"
  block:
    - name: Check that the node is in the inventory
      ansible.builtin.assert:
        that: gate.node in groups.proxmox
        quiet: true

    - name: Install the updates
      ansible.builtin.shell: >-
        apt-get update --error-on=any &&
        apt-get -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade
      environment: {DEBIAN_FRONTEND: noninteractive}
      when: gate.name == 'BeforeReboot'
      delegate_to: "{{ gate.node }}"

    - name: Check the node's services
      ansible.builtin.command: systemctl is-system-running --wait
      changed_when: false
      when: gate.name == 'AfterReboot'
      delegate_to: "{{ gate.node }}"

    - name: Pass the gate
      ansible.builtin.command: "{{ annotate }} pve-cslb.io/pass-gate={{ gate.id | quote }}"
  rescue:
    - name: Fail the gate
      ansible.builtin.command: "{{ annotate }} pve-cslb.io/fail-gate={{ gate.id | quote }}"

    - name: Stop
      ansible.builtin.fail:
        msg: The step at {{ gate.name }} has failed on {{ gate.node }}. No further node starts.
