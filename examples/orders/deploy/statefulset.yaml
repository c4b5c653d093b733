# Needs the image from the Dockerfile, and a secret with a certificate for every pod:
#   flotilla certs pki --deployment=orders --clients=web,ops \
#     --servers=orders-0=orders-0.orders,orders-1=orders-1.orders,orders-2=orders-2.orders
#   mkdir secret && cp pki/ca.pem pki/orders-* secret
#   kubectl create secret generic orders --from-file=secret
# Then run "flotilla init" once. The manual's page on deployment has the procedures.
apiVersion: v1
kind: ConfigMap
metadata:
  name: orders
data:
  orders.conf: |
    deployment = orders
    directory = /data/server
    initial.members = orders-0=orders-0.orders:7001, orders-1=orders-1.orders:7001, orders-2=orders-2.orders:7001
    listen = 0.0.0.0:7001
    replace.after = 30m
    monitor.listen = 0.0.0.0:7100
    tls.ca = /secret/ca.pem
    tls.certificate = /identity/server.pem
    tls.key = /identity/server.key
    clients.writers = web
    clients.admins = ops
---
apiVersion: v1
kind: Service
metadata:
  name: orders
spec:
  clusterIP: None
  # Servers must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: orders }
  ports:
    - { name: raft, port: 7001 }
    - { name: monitor, port: 7100 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: orders }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders
spec:
  serviceName: orders
  replicas: 3
  # No pod is ready before its peers run, so OrderedReady would never start the second one.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can delete a pod while another is down, and it ignores the disruption budget.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: orders }
  template:
    metadata:
      labels: { app: orders }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          # Preferred, so that a trial on one machine starts. Make it required in production.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: orders }
      containers:
        - name: orders
          image: orders
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          env:
            # The heap gets 40 % of the limit, so change both together. The rest is for RocksDB, network buffers and the page cache.
            # The three limits on inlining shorten the warm-up on few cores.
            - { name: JDK_JAVA_OPTIONS, value: "-Xmx820m -XX:MaxInlineLevel=5 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000" }
            - name: ORDERS_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: ORDERS_ADVERTISE, value: "$(ORDERS_ID).orders:7001" }
          # A server opens its log before it answers. This allows an hour for that.
          startupProbe:
            httpGet: { path: /livez, port: 7100 }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          readinessProbe:
            httpGet: { path: /readyz, port: 7100 }
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: 7100 }
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/orders, readOnly: true }
            - { name: secret, mountPath: /secret, readOnly: true }
            # Only this pod's own key. Kubernetes updates these two files only when the pod is replaced.
            - { name: identities, mountPath: /identity/server.pem, subPathExpr: $(ORDERS_ID).pem, readOnly: true }
            - { name: identities, mountPath: /identity/server.key, subPathExpr: $(ORDERS_ID).key, readOnly: true }
            # The JVM unpacks native libraries here.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: settings, configMap: { name: orders } }
        - name: secret
          secret:
            secretName: orders
            defaultMode: 0440
            items:
              - { key: ca.pem, path: ca.pem }
        - name: identities
          secret: { secretName: orders, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
