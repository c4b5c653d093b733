# In the unpacked archive: docker build -f deploy/Dockerfile -t flotilla-kv .
# After the first start of all nodes, run "flotilla-kv init" once, by hand; see conf/flotilla-kv.properties.
FROM eclipse-temurin:25-jre
COPY bin /opt/flotilla-kv/bin
COPY lib /opt/flotilla-kv/lib
RUN /opt/flotilla-kv/bin/flotilla-java -cp '/opt/flotilla-kv/lib/*'
RUN mkdir /data && chown 10001:10001 /data
ENV PATH=/opt/flotilla-kv/bin:$PATH FLOTILLA_DATA_DIR=/data
USER 10001:10001
VOLUME /data
EXPOSE 7001 7002 7003
ENTRYPOINT ["flotilla-kv"]
