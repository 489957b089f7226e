services:
  app:
    image: probe
    secrets: [file, {source: variable, target: token, uid: "1000", gid: "1000", mode: 0400}]
    configs: [inline, {source: file, target: /etc/app/app.conf}]
secrets:
  file: {file: ./content.txt}
  variable: {environment: TOKEN}
configs:
  file: {file: ./content.txt}
  inline: {content: "token=${TOKEN}"}
