name: A missed or false finding
description: Lightcone missed a bug, or reported something that is not a bug.
body:
  - type: markdown
    attributes:
      value: Reports and recordings can contain your data, so read them before you attach them. Never attach `.lightcone/private` or an env file.
  - type: dropdown
    id: kind
    attributes:
      label: What went wrong?
      options:
        - A bug was missed
        - A finding is false
        - A finding is real, but its cause, line or remedy is wrong
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: The missed bug, or why the finding is false
      description: Name the requests, the order of their statements, and the data that they leave. Say how you know, such as from production or a test.
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: The command and its output
      description: Add `--verbose`. For a missed bug, include the lines that begin with "Not tested", and try once without `--quick`.
      render: text
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `npx lightcone --version`, and your language, framework, driver and database.
    validations:
      required: true
  - type: textarea
    id: reproduction
    attributes:
      label: How to reproduce it
      description: A public repository and commit, or the handler's code with its tables. Add `lightcone/program.mjs` and the script of `--run`.
