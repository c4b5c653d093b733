# In the tutorial's project, with this folder copied into it:
#   mvn -B compile dependency:copy-dependencies -DincludeScope=runtime
#   docker build -f deploy/Dockerfile -t orders .
FROM eclipse-temurin:25-jre
# The tool: for flotilla-java, and for the commands that work on a stopped server's volume.
COPY flotilla-0.14.0 /opt/flotilla
RUN /opt/flotilla/bin/flotilla-java -cp '/opt/flotilla/lib/*'
COPY target/dependency /opt/orders/dependency
# Makes the JDK's AOT cache, which shortens each start. It stays valid while the dependencies do.
RUN /opt/flotilla/bin/flotilla-java -cp '/opt/orders/dependency/*'
COPY target/classes /opt/orders/classes
COPY deploy/dns.security /opt/orders/dns.security
RUN mkdir /data && chown 10001:10001 /data
ENV PATH=/opt/flotilla/bin:$PATH
# By default glibc keeps freed memory in up to eight arenas for each core, beyond every limit that is set.
ENV MALLOC_ARENA_MAX=2
USER 10001:10001
VOLUME /data
EXPOSE 7001 7100
# A replaced pod has a new address, but by default the JVM keeps the old one for 30 s, and a failed lookup for 10 s.
ENTRYPOINT ["flotilla-java", "-cp", "/opt/orders/dependency/*:/opt/orders/classes", "-Dflotilla.exitOnOutOfMemoryError=true", "-Dsun.net.inetaddr.ttl=2", "-Djava.security.properties=/opt/orders/dns.security", "io.flotilla.example.orders.tutorial.Server"]
CMD ["/etc/orders/orders.conf"]
