services:
  named: {image: probe, user: postgres, group_add: [audio, "2000"], volumes: ["named:/srv", "./new:/new"]}
  numbers: {image: probe, user: "1234:5678", ports: ["8110:80"]}
volumes: {named: }
