services:
  app:
    image: probe
    restart: always
    user: "1000"
    stop_signal: SIGQUIT
    post_start: [{command: chown 1000 /data, user: root}]
    pre_stop: [{command: [flush], working_dir: /tmp}]
