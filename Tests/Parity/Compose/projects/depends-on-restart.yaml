x-probe: {again: {SETTING: second}}
services:
  db: {image: probe, environment: {SETTING: "${SETTING:-first}"}}
  follows: {image: probe, depends_on: {db: {condition: service_started, restart: true}}}
  stays: {image: probe, depends_on: [db]}
