# All that is specific to Martlet: rollbacks with data, and checks that make a drill fail on empty data.
x-martlet:
  save_data: true

services:
  app:
    deploy:
      labels:
        martlet.backup.check: git -c safe.directory='*' --git-dir /data/git/repositories/author/notes.git fsck
  db:
    deploy:
      labels:
        martlet.backup.check: psql -U gitea -tAc 'select count(*) > 0 from issue' | grep -x t
