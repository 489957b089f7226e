name: shop

x-app: &app
  build: ./app
  environment:
    DATABASE_URL: postgresql://shop@db/shop
    DATABASE_PASSWORD_FILE: /run/secrets/db_password
    REDIS_URL: redis://redis
  secrets: [db_password]

services:
  app:
    <<: *app
    restart: unless-stopped
    labels:
      martlet.route: ${SHOP_DOMAIN:-shop.test}:8000
    healthcheck:
      test: ["CMD", "python", "-c", "import urllib.request; urllib.request.urlopen('http://localhost:8000/health')"]
      interval: 5s
      timeout: 20s
      retries: 3
      start_period: 20s
    depends_on:
      migrate:
        condition: service_completed_successfully
      redis:
        condition: service_started
    deploy:
      replicas: 2
      update_config:
        order: start-first
        failure_action: rollback
        monitor: 15s

  migrate:
    <<: *app
    command: python migrate.py
    restart: "no"
    depends_on:
      db:
        condition: service_healthy

  report:
    <<: *app
    command: python report.py
    deploy:
      mode: replicated-job
      labels:
        martlet.schedule: "30 2 * * *"

  db:
    image: postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_DB: shop
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - db-data:/var/lib/postgresql/data
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -h 127.0.0.1 -U $$POSTGRES_USER"]
      interval: 5s
      timeout: 20s
      retries: 5
      start_period: 2m

  redis:
    image: redis:7
    restart: unless-stopped
    deploy:
      labels:
        # Only a cache: it may start empty on another node.
        martlet.placement.lost-node: replace

volumes:
  db-data:

secrets:
  db_password:
    file: ./db_password.txt
