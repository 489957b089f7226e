import Model
import TestSupport
import Testing

@testable import Compose

/// Services that share what the tasks of others have.
struct GroupTests {
    private func stack(_ text: String) throws -> Stack { try ProjectFiles(["compose.yaml": text]).stack() }

    @Test func aServiceMayShareTheNetworkOfAnother() throws {
        let stack = try stack(
            """
            services:
              app: {image: a, network_mode: "service:proxy", depends_on: [db]}
              proxy: {image: a, network_mode: "service:vpn"}
              vpn: {image: a, ports: ["8080:80"], deploy: {replicas: 2}}
              db: {image: a, network_mode: bridge}
            """)
        #expect(stack.services.map(\.key) == ["vpn", "db", "app", "proxy"])
        for key in ["app", "proxy"] {
            let service = try #require(stack[key])
            #expect(service.spec.group?.role == .beside && service.spec.group?.service == "shop_vpn")
            #expect(service.spec.taskTemplate.networks?.isEmpty == true)
            #expect(service.spec.labels?[Label.replicas.name] == nil)
        }
        #expect(stack["db"]?.spec.taskTemplate.networks?.map(\.target) == ["shop_default"])
        #expect(stack.notices.isEmpty)
    }

    @Test(arguments: [
        (
            #"network_mode: "service:db", ports: [80]"#,
            "network_mode and ports cannot be used together. Publish the ports at db"
        ),
        (#"network_mode: "service:db", networks: [front]"#, "network_mode and networks cannot be used together"),
        (#"network_mode: "service:none""#, "there is no service none"),
        (#"network_mode: "service:web""#, "leads back to the service itself"),
        (#"network_mode: "service:db", deploy: {replicas: 3}"#, "the number of tasks follows db"),
        (#"network_mode: "service:db", deploy: {mode: global}"#, "the number of tasks follows db"),
    ])
    func invalidSharingIsRefused(settings: String, problem: String) {
        let text = "services:\n  web: {image: a, \(settings)}\n  db: {image: a}\nnetworks: {front: }"
        let found = ProjectFiles(["compose.yaml": text]).problem()
        #expect(found.hasPrefix("compose.yaml:2: services.web") && found.contains(problem), "\(found)")
    }

    @Test func stepsBeforeTheStartAreServices() throws {
        let text = """
            services:
              app:
                image: app:1
                user: "1000"
                environment: {A: "1", B: "2"}
                volumes: ["data:/data"]
                depends_on: {db: {condition: service_healthy}}
                pre_start:
                  - command: ./manage.py migrate
                    environment: {B: "3"}
                  - {image: busybox, user: root, command: [chown, "1000", /data], per_replica: true}
              db: {image: a}
            volumes: {data: }
            """
        let stack = try stack(text)
        #expect(stack.services.map(\.key) == ["db", "app-init-1", "app-init-2", "app"])
        #expect(stack["app"]?.dependencies == ["db": .healthy, "app-init-1": .started, "app-init-2": .started])
        let (first, second) = (try #require(stack["app-init-1"]).spec, try #require(stack["app-init-2"]).spec)
        #expect(first.name == "shop_app-init-1")
        #expect(first.group?.role == .before && first.group?.service == "shop_app")
        #expect(first.group?.isOnce == true && second.group?.isOnce == false)
        #expect((first.group?.order, second.group?.order) == (1, 2))
        let container = try #require(first.taskTemplate.containerSpec)
        #expect(container.image == "app:1" && container.user == "1000")
        #expect(container.args == ["./manage.py", "migrate"] && container.env == ["A=1", "B=3"])
        #expect(container.mounts == stack["app"]?.spec.taskTemplate.containerSpec?.mounts)
        #expect(second.taskTemplate.containerSpec?.image == "busybox")
        #expect(second.taskTemplate.containerSpec?.user == "root")
        // Other steps replace the tasks, and so run.
        let changed = try self.stack(text.replacing("migrate", with: "check"))
        #expect(changed["app"]?.spec.taskTemplate != stack["app"]?.spec.taskTemplate)
        #expect(try self.stack(text)["app"]?.spec == stack["app"]?.spec)
        #expect(stack.notices.isEmpty)
    }

    @Test func stepsInheritTheLabelsOfTheirServiceButNotItsSettings() throws {
        let stack = try stack(
            """
            services:
              app:
                image: app:1
                pre_start: [{command: migrate}]
                deploy: {labels: {team: web, traefik.enable: "true", martlet.priority: "10"}}
            """)
        let labels = try #require(stack["app-init-1"]?.spec.labels)
        #expect(labels["team"] == "web" && labels["traefik.enable"] == nil && labels["martlet.priority"] == nil)
    }

    @Test func labelsSayTheSame() throws {
        let stack = try stack(
            """
            services:
              web: {image: a, depends_on: {setup: {condition: service_completed_successfully}}}
              helper: {image: a, deploy: {labels: {martlet.group: web}}}
              setup: {image: a, deploy: {labels: {martlet.init: web}}}
            """)
        #expect(stack.services.map(\.key) == ["setup", "web", "helper"])
        #expect(stack["web"]?.dependencies == ["setup": .started])
        #expect(stack["helper"]?.spec.taskTemplate.networks?.isEmpty == true)
        #expect(stack["helper"]?.spec.group?.mainNames(stack["helper"]?.spec.labels) == ["shop_web", "web"])
    }

    @Test(arguments: ["host", "none"]) func aServiceMayUseTheNetworkOfItsNodeOrNone(mode: String) throws {
        let stack = try stack("services: {web: {image: a, network_mode: \(mode), ports: [80]}}")
        #expect(stack["web"]?.spec.taskTemplate.networks == [.init(target: mode)])
        #expect(stack["web"]?.spec.endpointSpec?.ports == nil && stack.networks.isEmpty)
        #expect(stack.notices.map(\.key) == ["ports"])
    }

    @Test func allOfABuildIsKept() throws {
        let stack = try stack(
            """
            services:
              web:
                build:
                  context: .
                  dockerfile_inline: FROM a
                  tags: ["web:2"]
                  extra_hosts: ["db=10.0.0.1"]
                  shm_size: 64m
                  secrets: [token, {source: key, target: id}]
            secrets: {token: {environment: TOKEN}, key: {file: key.txt}}
            """)
        let build = try #require(stack["web"]?.build)
        #expect(build.dockerfileText == "FROM a" && build.tags == ["web:2"] && build.hosts == ["db:10.0.0.1"])
        #expect(build.secrets == ["token": .variable("TOKEN"), "id": .file("/work/key.txt")])
        #expect(build.sharedMemory == "64m" && stack.notices.isEmpty)
    }
}
