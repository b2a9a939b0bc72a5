# Stand-ins for the base images, made without a registry. The context holds a minimal Debian and this machine's Node.js.

# Stands in for node:24-bookworm-slim and, in deploy/terraform/Dockerfile, for debian:trixie-slim.
FROM scratch AS debian
ADD debian.tar /
COPY node /usr/local/bin/node
COPY npm /usr/local/lib/node_modules/npm
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm \
  && mkdir /libraries \
  && cp --dereference --parents $(dpkg --listfiles libc6 libgcc-s1 libstdc++6 | grep '\.so\.[0-9]') /libraries

# Stands in for distroless: Node.js and the C and C++ libraries, without a shell.
FROM scratch AS distroless
COPY --from=localhost/stand-in-debian /libraries /
COPY node /nodejs/bin/node
