terraform {
  required_providers {
    docker = { source = "registry.terraform.io/hashicorp/docker" }
  }
}

variable "release" {
  default = "1"
}

resource "docker_network" "back" {
  name   = "tf-back"
  driver = "overlay"
  ipam_config {
    subnet  = "10.91.0.0/16"
    gateway = "10.91.0.254"
  }
}

resource "docker_secret" "key" {
  name = "tf-key-${var.release}"
  data = base64encode("key ${var.release}")
  lifecycle {
    create_before_destroy = true
  }
}

resource "docker_config" "settings" {
  name = "tf-settings"
  data = base64encode("settings")
}

resource "docker_service" "minimal" {
  name = "tf-minimal"
  task_spec {
    container_spec {
      image = "redis:3.0.6"
    }
  }
}

resource "docker_service" "full" {
  name = "tf-full"
  labels {
    label = "release"
    value = var.release
  }
  task_spec {
    container_spec {
      image = "redis:3.0.6"
      env   = { B = "2", A = var.release }
      healthcheck {
        test     = ["CMD-SHELL", "true"]
        interval = "2s"
      }
      mounts {
        type   = "volume"
        source = "tf-data"
        target = "/data"
      }
      secrets {
        secret_id   = docker_secret.key.id
        secret_name = docker_secret.key.name
        file_name   = "key"
      }
      configs {
        config_id   = docker_config.settings.id
        config_name = docker_config.settings.name
        file_name   = "/settings"
      }
    }
    resources {
      limits {
        memory_bytes = 67108864
      }
    }
    restart_policy {
      condition    = "on-failure"
      delay        = "1s"
      max_attempts = 3
      window       = "0s"
    }
    placement {
      constraints = ["node.role==manager"]
      platforms {
        architecture = "amd64"
        os           = "linux"
      }
    }
    networks_advanced {
      id      = docker_network.back.id
      aliases = ["web", "app"]
    }
  }
  mode {
    replicated {
      replicas = 1
    }
  }
  update_config {
    parallelism = 2
    order       = "start-first"
  }
  endpoint_spec {
    ports {
      name           = "http"
      target_port    = 80
      published_port = 8091
    }
  }
}
