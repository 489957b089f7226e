services:
  app: {image: probe, restart: always, volumes: [/data]}
