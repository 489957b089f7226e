services:
  proxy: {image: probe, networks: [front, outer]}
  app: {image: probe, networks: {front: , back: {aliases: [api]}}}
  db: {image: probe, networks: [back]}
networks:
  front: {driver: bridge}
  back: {internal: true}
  outer: {external: true}
