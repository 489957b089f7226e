x-probe: {exit: {always: 0, never: 1, failed: 1, succeeded: 0, deploy: 0}}
services:
  always: {image: probe, restart: always}
  never: {image: probe, restart: "no"}
  failed: {image: probe, restart: "on-failure:3"}
  succeeded: {image: probe, restart: on-failure}
  deploy: {image: probe, deploy: {restart_policy: {condition: on-failure}}}
