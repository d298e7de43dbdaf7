# has: networks { name: shop_default labels { key: com.docker.stack.namespace value: shop }
# has: name: shop_web labels { key: com.docker.stack.image value: nginx }
# has: networks { target: shop_default aliases: web }
services:
  web:
    image: nginx
