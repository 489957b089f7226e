services:
  writer: {image: probe, restart: always, volumes: ["shared:/data", "./state:/state", "/srv/media:/media", "bound:/bound"]}
  reader: {image: probe, volumes: ["shared:/data:ro", "./compose.yaml:/etc/app.yaml:ro", "outer:/outer", "~/notes:/notes"]}
  empty: {image: probe, volumes: [{type: volume, source: named, target: /data, volume: {nocopy: true}}]}
volumes:
  shared:
  named: {name: a-name-of-its-own}
  outer: {external: true}
  bound: {driver_opts: {type: none, o: bind, device: /srv/bound}}
