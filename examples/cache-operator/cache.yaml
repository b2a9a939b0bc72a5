apiVersion: cache.example.com/v1
kind: Cache
metadata:
  name: sessions
spec:
  replicas: 3
  image: memcached:1.6
