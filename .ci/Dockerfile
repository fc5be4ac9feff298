# The system that .ci/run expects: Debian 13 with Node, Go and micromamba. The script installs the rest.
FROM node:26-trixie
COPY --from=golang:1.27-trixie /usr/local/go /usr/local/go
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
ENV PATH=/usr/local/go/bin:$PATH LANG=C.UTF-8

# Tests mount file systems and build images here, which an overlay does not always allow.
VOLUME /tmp /var/tmp /var/lib/containers

# A copy belongs to root, as git and npm require of a tree in which root works.
COPY . /proconsul
WORKDIR /proconsul
CMD [".ci/run"]
