services:
  db:
    image: web:1
    init: true
    command: httpd -f -p 80 -h /data
    environment:
      PASSWORD: ${store_password}
      ARCHIVE: ${archive_id}
      SOURCE: ${RESTORE_STACK:-} ${RESTORE_TIME:-} ${RESTORE_archive_id:-}
    volumes:
      - data:/data
    configs: [{source: action, target: /action}]
    deploy:
      update_config: {monitor: 100ms}
      labels:
        martlet.action.connect: sh /action connect
        martlet.action.disconnect: sh /action disconnect
        martlet.action.import: sh /action import
        martlet.action.clone: sh /action clone
        martlet.action.restore: archive_id
        martlet.action.restore.network: "true"
volumes:
  data:
configs:
  action: {file: ../files/action}
