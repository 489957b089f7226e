import APIClient
import HTTP
import Platform

@testable import Importers

func json(_ text: String) throws -> JSONValue { try HTTPJSON.decode(JSONValue.self, from: Array(text.utf8)) }

extension Inventory {
    static let anonymous = String(repeating: "a", count: 64)

    /// Shortened answers of a swarm of two. `shop_db` runs on host2, and host1 has an outdated copy of its volume.
    static let sampleText = """
        {"services": [{"ID": "s1", "Version": {"Index": 7},
          "Spec": {"Name": "shop_db", "Labels": {"com.docker.stack.namespace": "shop"}, "Mode": {"Replicated": {"Replicas": 1}},
            "UpdateConfig": {"Parallelism": 1, "Order": "start-first", "FailureAction": "rollback"},
            "EndpointSpec": {"Ports": [{"Protocol": "tcp", "TargetPort": 5432}]},
            "TaskTemplate": {"Networks": [{"Target": "n1", "Aliases": ["db"]}], "Placement": {"Constraints": ["node.id == d2"]},
              "ContainerSpec": {"Image": "postgres:15", "Isolation": "default",
                "Mounts": [{"Type": "volume", "Source": "data", "Target": "/data"}],
                "Secrets": [{"SecretID": "x1", "SecretName": "password", "File": {"Name": "password"}}]}}},
          "Endpoint": {"Ports": [{"Protocol": "tcp", "TargetPort": 5432, "PublishedPort": 30001}]}}],
         "tasks": [
          {"ID": "t0", "ServiceID": "s1", "Slot": 1, "NodeID": "d1", "DesiredState": "shutdown", "Status": {"State": "failed"}},
          {"ID": "t1", "ServiceID": "s1", "Slot": 1, "NodeID": "d2", "DesiredState": "running", "Status": {"State": "running"},
           "Spec": {"ContainerSpec": {"Secrets": [{"SecretID": "x1"}]}}}],
         "networks": [{"Id": "n1", "Name": "shop_default", "Driver": "overlay", "IPAM": {"Config": [{"Subnet": "10.0.1.0/24"}]},
           "Options": {"com.docker.network.driver.overlay.vxlanid_list": "4097"}}],
         "secrets": [{"ID": "x1", "Spec": {"Name": "password"}}],
         "images": [{"Id": "sha256:1", "RepoTags": ["postgres:15"]}],
         "host1": {
          "volumes": [{"Name": "data", "Driver": "local"}, {"Name": "\(anonymous)", "Driver": "local"},
            {"Name": "archive", "Driver": "local"}],
          "networks": [{"Id": "b1", "Name": "back", "Driver": "bridge", "IPAM": {"Config": [{"Subnet": "172.18.0.0/16"}]}}],
          "containers": [
           {"Id": "c0", "Name": "/shop_db.1.t0", "Created": "2026-01-01", "Image": "sha256:1", "State": {"Status": "exited"},
            "Config": {"Labels": {"com.docker.swarm.task.id": "t0"}}, "Mounts": [{"Type": "volume", "Name": "data", "Destination": "/data"}]},
           {"Id": "0123456789abcdef", "Name": "/notes", "Created": "2026-01-03", "Image": "sha256:1", "State": {"Running": true},
            "Config": {"Hostname": "0123456789ab", "Image": "postgres:15"},
            "HostConfig": {"RestartPolicy": {"Name": "always"}, "PortBindings": {"80/tcp": [{"HostPort": "8081"}]}},
            "NetworkSettings": {"Networks": {"back": {"Aliases": ["0123456789ab", "memo"], "IPAMConfig": {"IPv4Address": "172.18.0.9"}}}},
            "Mounts": [{"Type": "volume", "Name": "\(anonymous)", "Destination": "/notes", "RW": true}]}]},
         "host2": {
          "volumes": [{"Name": "data", "Driver": "local"}],
          "containers": [
           {"Id": "c1", "Name": "/shop_db.1.t1", "Created": "2026-01-02", "Image": "sha256:1", "State": {"Running": true},
            "Config": {"Labels": {"com.docker.swarm.task.id": "t1"}}, "Mounts": [{"Type": "volume", "Name": "data", "Destination": "/data"}]}]}}
        """

    /// The sample after replacements in its text.
    static func sample(_ replacements: KeyValuePairs<String, String> = [:]) throws -> Inventory {
        Inventory(sample: try json(replacements.reduce(sampleText) { $0.replacing($1.key, with: $1.value) }))
    }

    init(sample: JSONValue) {
        self.init()
        swarm = Swarm(
            services: sample.items("services"), tasks: sample.items("tasks"), networks: sample.items("networks"),
            secrets: sample.items("secrets"))
        hosts = [1, 2].map { number in
            let name = "host\(number)"
            return Host(
                names: HostNames(
                    docker: name, dockerID: "d\(number)", node: name, nodeID: "m\(number)", isSameMachine: true),
                docker: Engine(
                    containers: sample.items(name + ".containers"), volumes: sample.items(name + ".volumes"),
                    networks: sample.items(name + ".networks"), images: sample.items("images")))
        }
    }
}
