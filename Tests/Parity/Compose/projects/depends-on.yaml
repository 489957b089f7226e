x-probe: {healthy_after: {db: 5}}
services:
  db: {image: probe, healthcheck: {test: [CMD, pg_isready, -q], retries: 10}}
  migrate: {image: probe, depends_on: {db: {condition: service_healthy}}}
  app: {image: probe, depends_on: {migrate: {condition: service_completed_successfully}}}
  proxy: {image: probe, depends_on: [app], healthcheck: {disable: true}}
