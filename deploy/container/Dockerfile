# The image of an MPP node, after deploy/package.sh:
#   docker build -f deploy/container/Dockerfile -t mpp deploy/target/dist
# It runs as a user without rights, and needs to write to /var/lib/mpp only.
ARG DEBIAN=debian:trixie-slim

FROM ${DEBIAN} AS build
RUN apt-get update \
 && apt-get install -y --no-install-recommends openjdk-25-jdk-headless binutils \
 && jlink --add-modules java.se,jdk.crypto.ec,jdk.httpserver,jdk.jcmd,jdk.jfr,jdk.management,jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs \
      --strip-debug --no-header-files --no-man-pages --compress zip-6 --generate-cds-archive --output /java \
 && find /java -name '*.debuginfo' -delete
ADD mpp-[0-9]*.tar.gz /unpacked/
RUN mv /unpacked/mpp-* /mpp

FROM ${DEBIAN}
COPY --from=build /java /opt/java/mpp
COPY --from=build /mpp /opt/mpp
RUN ln -s /opt/mpp/bin/mpp /usr/local/bin/mpp \
 && useradd --uid 7400 --user-group --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp \
 && install -d -o mpp -g mpp -m 0750 /var/lib/mpp
ENV JAVA_HOME=/opt/java/mpp
USER mpp
VOLUME /var/lib/mpp
# Peers, the ledger, operators, a second instance, HTTP, DNS.
EXPOSE 7400 7401 7402 7403 7480 53/udp 53/tcp
# It hands over what it holds within that time, or keeps the role over a restart.
STOPSIGNAL SIGTERM
ENTRYPOINT ["mpp"]
CMD ["node", "--config", "/etc/mpp/mpp.yml"]
