# All that is specific to Martlet: rollbacks with data, and checks that make a drill fail on empty data.
x-martlet:
  save_data: true

services:
  app:
    deploy:
      labels:
        martlet.backup.check: find wp-content/uploads -name 'upload-*' | grep upload-
  db:
    deploy:
      labels:
        martlet.backup.check: >-
          mariadb -u wordpress -p"$$MARIADB_PASSWORD" -Ne "select count(*) > 0 from wp_posts where post_title like 'post-%'" wordpress | grep -x 1
