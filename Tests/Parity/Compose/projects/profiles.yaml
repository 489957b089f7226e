x-probe: {run: [app, tool]}
services:
  app: {image: probe}
  tool: {image: probe, profiles: [tools], user: "1000", working_dir: /tmp}
