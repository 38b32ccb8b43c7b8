name: Bug report
description: Something does not work as documented
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        Remove secrets from what you paste. Report a vulnerability
        [privately](https://github.com/csihealth/csi-health-sdk/security/advisories/new) instead.
  - type: dropdown
    id: part
    attributes:
      label: Which part?
      options:
        - Model or engine
        - Polling a driver, or adding health to one
        - Mount checks
        - Runtime
        - Testkit
        - Health monitor (sidecar, node agent, status, chart)
        - Examples, build or documentation
    validations:
      required: true
  - type: textarea
    id: behavior
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: reproduction
    attributes:
      label: How can we reproduce it?
      description: The code or flags that you used. For a contract test or a property, include its seed.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions
      value: |
        - The commit of the SDK that you built (`git rev-parse --short HEAD`):
        - Java:
        - Kubernetes, and whether the feature gate CSIVolumeHealth is enabled:
        - CSI driver:
        - Linux kernel and file system, for mount checks:
    validations:
      required: true
  - type: textarea
    id: logs
    attributes:
      label: Logs and objects
      description: For example, the stack trace, the output of `health-monitor status`, or the PVC's YAML.
      render: text
