services:
  plain: {image: probe}
  words: {image: probe, command: "serve --title 'two words' \"a \\\"b\\\"\" c\\ d $$HOME", working_dir: /srv/new}
  entrypoint: {image: probe, entrypoint: sh -c 'echo $$0', init: true}
  cleared: {image: probe, entrypoint: [], command: [serve, "", "{{.Name}}"], tty: true, stdin_open: true}
