services:
  app:
    image: wordpress:${APP_VERSION}
    restart: always
    depends_on:
      - db
    ports:
      - 8080:80
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
      WORDPRESS_CONFIG_EXTRA: define('EMPTY_TRASH_DAYS', ${SETTING});
    volumes:
      - ./wordpress:/var/www/html

  db:
    image: mariadb:${DB_VERSION}
    restart: always
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${DB_PASSWORD}
      MARIADB_ROOT_PASSWORD: root-${DB_PASSWORD}
    volumes:
      - ./mariadb:/var/lib/mysql
