apiVersion: v1
kind: Service
metadata:
  name: gossip
spec:
  clusterIP: None  # headless: the name resolves to the addresses of all pods
  publishNotReadyAddresses: true  # because a pod has to find the others before it is ready
  selector: {app: gossip}
  ports:
  - {name: gossip-tcp, port: 7946, protocol: TCP}
  - {name: gossip-udp, port: 7946, protocol: UDP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gossip
spec:
  serviceName: gossip
  replicas: 3
  podManagementPolicy: Parallel  # no pod has to wait for another
  selector:
    matchLabels: {app: gossip}
  template:
    metadata:
      labels: {app: gossip}
    spec:
      securityContext:  # with the container's own, this meets the Pod Security Standard "restricted"
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: agent
        image: registry.example.com/memberlist-agent:TAG  # the image that you have built
        command: [memberlist-agent]
        args:
        - --name=$(POD_NAME)
        - --bind=$(POD_IP)
        - --join=gossip
        - --has-own-key=true  # no other cluster may have the key in gossip-keys
        - --doubt-early-verdicts=true
        - --dead-node-reclaim-time=1s
        - --keys-file=/run/gossip-keys/keys
        - --control=/run/memberlist/agent-7946.sock
        - --http=0.0.0.0:8080
        env:
        - name: POD_NAME
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: POD_IP
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        readinessProbe:
          httpGet: {path: /readyz, port: 8080}
        livenessProbe:
          httpGet: {path: /healthz, port: 8080}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
          readOnlyRootFilesystem: true  # the agent writes only to the volume "control"
        volumeMounts:
        - {name: keys, mountPath: /run/gossip-keys, readOnly: true}
        - {name: control, mountPath: /run/memberlist}
      volumes:
      - name: keys
        secret: {secretName: gossip-keys, defaultMode: 0440}
      - name: control
        emptyDir: {}
