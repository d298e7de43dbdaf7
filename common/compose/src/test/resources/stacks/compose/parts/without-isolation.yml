services:
  app:
    userns_mode: !reset null
    network_mode: !reset null
    volumes_from: !reset []
