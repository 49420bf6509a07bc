services:
  postgres:
    ports: ["5432:5432"]
    environment: {VERSION: "${POSTGRES:?}"}
