name: Bug report
description: Report a wrong plan, a failed migration or another bug. For vulnerabilities, see SECURITY.md.
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the commands or manifests that reproduce it.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `cslb --version` and `pveversion`, and your Kubernetes version if you run the operator.
    validations:
      required: true
  - type: textarea
    id: snapshot
    attributes:
      label: Anonymised snapshot
      description: >-
        A snapshot lets us reproduce your plan. Run `cslb snapshot --anonymise --policy policy.yaml bug.json`
        with your connection options, and attach the file. It keeps VMIDs, sizes, loads, CPU models and
        versions, but no names, addresses or comments.
  - type: textarea
    id: logs
    attributes:
      label: Status and logs
      description: >-
        The output of `kubectl describe bpol`, the operator's log, or the command's output with `--verbose`.
        These are not anonymised, so remove anything private.
      render: text
