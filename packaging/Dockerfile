# An image with nothing but a static memberlist-agent and a shell, for x86-64. From the root of the
# repository:
#
#   docker build -f packaging/Dockerfile -t memberlist-agent .
#
# The shell lets `kubectl exec` send SIGHUP, and starts Serf's event handlers.
FROM debian:12 AS build
RUN apt-get update && apt-get install -y --no-install-recommends busybox-static ca-certificates ccache cmake dpkg-dev ninja-build python3-six python3-venv unicode-data
COPY . /memberlist
RUN /memberlist/scripts/platforms static
# The control socket goes to /tmp, where commands such as `members` find it.
RUN mkdir /image && mkdir -m 1777 /image/tmp

FROM scratch
COPY --from=build /image /
COPY --from=build /bin/busybox /bin/sh
COPY --from=build /memberlist/build/platforms/memberlist-agent /usr/bin/memberlist-agent
USER 10001:10001
EXPOSE 7946 7946/udp
ENTRYPOINT ["/usr/bin/memberlist-agent"]
