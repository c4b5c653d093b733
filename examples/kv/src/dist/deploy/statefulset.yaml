# Needs the image from the Dockerfile, and a secret with a certificate for every pod:
#   flotilla-kv certs pki --nodes=kv-0=kv-0.kv,kv-1=kv-1.kv,kv-2=kv-2.kv \
#     '--names=localhost,kv,kv-client,kv-client.default.svc,kv-client.default.svc.cluster.local,*.kv.default.svc.cluster.local'
#   mkdir secret && cp pki/ca.pem pki/auth.conf pki/kv-* secret
#   kubectl create secret generic kv --from-file=secret
# After the first apply, once the pods run, form the cluster. Never automate this, or lost volumes become an empty cluster:
#   kubectl exec kv-0 -- flotilla-kv init --endpoints=localhost:7002 \
#     --tls.ca=/secret/ca.pem --tls.cert=/identity/node.pem --tls.key=/identity/node.key
# Replace "default" with your namespace. To apply a changed template, see "Kubernetes" in docs/operations.md.
# Before scaling down, run "flotilla-kv remove" for the pod and delete its volume claim afterwards.
apiVersion: v1
kind: Service
metadata:
  name: kv
spec:
  clusterIP: None
  # Seeds must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: kv }
  ports:
    - { name: raft, port: 7001 }
    - { name: https, port: 7002 }
    - { name: thrift, port: 7003 }
---
# For clients: only ready pods receive requests.
apiVersion: v1
kind: Service
metadata:
  name: kv-client
spec:
  selector: { app: kv }
  ports:
    - { name: https, port: 7002 }
    - { name: thrift, port: 7003 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: kv }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  replicas: 3
  # No pod is ready before its peers run, so OrderedReady would never start the second one.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update can delete a pod while another is down, and it ignores the disruption budget.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app: kv }
  template:
    metadata:
      labels: { app: kv }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          # Preferred, so that a trial on one machine starts. Make it required in production.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: kv }
      containers:
        - name: kv
          image: flotilla-kv
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          env:
            # The rest of the limit is for network buffers and the page cache. A percentage would refer to the
            # machine's memory if the JVM cannot read the container's limit.
            - { name: JAVA_OPTS, value: "-Xmx800m" }
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          args:
            - --host.id=$(POD)
            - --host.address=$(POD).kv:7001
            - --host.listen=0.0.0.0:7001
            - --thrift.port=7003
            - --join=kv-0.kv:7002,kv-1.kv:7002,kv-2.kv:7002
            - --bootstrap.expect=3
            - --replicas=3
            - --tls.ca=/secret/ca.pem
            - --tls.cert=/identity/node.pem
            - --tls.key=/identity/node.key
            - --http.tls
            - --auth.file=/secret/auth.conf
          # The Service sends new connections to a pod for a moment after its deletion has begun.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          # A node opens its stores before it serves HTTP. This allows an hour for that.
          startupProbe:
            httpGet: { path: /healthz, port: 7002, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          readinessProbe:
            httpGet: { path: /readyz, port: 7002, scheme: HTTPS }
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: 7002, scheme: HTTPS }
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /secret, readOnly: true }
            # Only this pod's own key. Kubernetes updates these two files only when the pod is replaced.
            - { name: identities, mountPath: /identity/node.pem, subPathExpr: $(POD).pem, readOnly: true }
            - { name: identities, mountPath: /identity/node.key, subPathExpr: $(POD).key, readOnly: true }
            # The JVM unpacks native libraries here.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
        - name: secret
          secret:
            secretName: kv
            defaultMode: 0440
            items:
              - { key: ca.pem, path: ca.pem }
              - { key: auth.conf, path: auth.conf }
        - name: identities
          secret: { secretName: kv, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
