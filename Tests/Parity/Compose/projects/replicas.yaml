services:
  two: {image: probe, restart: always, deploy: {replicas: 2}}
  none: {image: probe, scale: 0}
