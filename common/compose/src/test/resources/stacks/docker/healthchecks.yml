# has: test: CMD-SHELL test: pg_isready -U $USER interval { seconds: 90 }
# has: health { test: NONE }
services:
  db:
    image: postgres:17
    healthcheck:
      test: pg_isready -U $$USER
      interval: 1m30s
      timeout: 500ms
      retries: 5
      start_period: 40s
  cache:
    image: redis:7
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
  unchecked:
    image: app:1
    healthcheck:
      disable: true
