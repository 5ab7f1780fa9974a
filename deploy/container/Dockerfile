# Container image for an MPP node. The build context is a directory with the release archive for x86-64:
#   docker build -f deploy/container/Dockerfile -t mpp deploy/target/dist
# MPP runs as an unprivileged user and writes only to /var/lib/mpp.
ARG DEBIAN=debian:trixie-slim

FROM ${DEBIAN} AS build
ADD mpp-*-linux-x86_64.tar.gz /unpacked/
RUN mv /unpacked/mpp-* /mpp

FROM ${DEBIAN}
COPY --from=build /mpp /opt/mpp
RUN ln -s /opt/mpp/bin/mpp /usr/local/bin/mpp \
 && /opt/mpp/lib/create-command-cache.sh \
 && useradd --uid 7400 --user-group --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp \
 && install -d -o mpp -g mpp -m 0750 /var/lib/mpp
USER mpp
VOLUME /var/lib/mpp
# Ports: peers, lease store, admin API, standby instance, HTTP and DNS.
EXPOSE 7400 7401 7402 7403 7480 53/udp 53/tcp
# On shutdown, the node hands over its leases, or keeps them if it is restarting.
STOPSIGNAL SIGTERM
ENTRYPOINT ["mpp"]
CMD ["node", "--config", "/etc/mpp/mpp.yml"]
