x-probe: {healthy_after: {app: 25}}
services:
  app: {image: probe, restart: unless-stopped, healthcheck: {test: test -e /tmp/ready, retries: 2}}
