# has: image: first:1 env: OWN=1 user: app
x-first: &first
  image: first:1
  environment: &variables
    SHARED: "1"
x-second: &second
  image: second:1
  user: app
services:
  both:
    environment:
      OWN: "1"
    <<: [*first, *second]
  one:
    <<: *second
    environment:
      <<: *variables
      MORE: "2"
