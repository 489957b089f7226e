services:
  mapping:
    image: probe
    env_file: [app.env, {path: missing.env, required: false}]
    environment:
      BOTH: of the file
      EMPTY: ""
      NUMBER: 1.50
      OCTAL: 022
      FLAG: True
      INHERITED:
      DEFAULT: ${UNSET:-${INHERITED}}
      PROJECT: ${COMPOSE_PROJECT_NAME}
      BRACES: "{{ title }}"
  list:
    image: probe
    environment: [A=b=c, 'QUOTED="kept"', UNSET, OF_THE_IMAGE, HOME=/srv]
