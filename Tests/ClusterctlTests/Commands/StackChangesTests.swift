import Compose
import Model
import Platform
import Testing

@testable import APIClient
@testable import Stacks
@testable import clusterctl

/// What a deployment would change. Scenarios are those of scenarios.md, Compose files.
struct StackChangesTests {
    private func stack(_ text: String) throws -> Stack {
        let sources = ProjectSources(folder: "/work") { _ in
            nil
        } read: { path, _ in
            path == "/work/compose.yaml" ? Array(text.utf8) : nil
        }
        return try Stack("shop", of: try Project(.init(files: ["compose.yaml"]), from: sources), from: sources)
    }

    /// The cluster after a deployment, as managers show it.
    private func state(after stack: Stack, from former: StackState = StackState()) throws -> StackState {
        let changes = try StackChanges(stack, from: former)
        var state = former
        for network in changes.networks {
            var made = Network(
                id: "id-\(network.name)", createdAt: .zero, name: network.name, isInternal: network.isInternal,
                attachable: network.isAttachable, options: network.options, labels: network.labels)
            made.enableIPv6 = network.hasIPv6
            state.networks.append(made)
        }
        for file in changes.files {
            let stored = StoredFile(id: "id-\(file.spec.name)", createdAt: .zero, spec: file.spec)
            if file.kind == .secret { state.secrets.append(stored) } else { state.configs.append(stored) }
        }
        for change in changes.services {
            var spec = change.spec
            for index in (spec.taskTemplate.networks ?? []).indices {
                let name = spec.taskTemplate.networks?[index].target ?? ""
                spec.taskTemplate.networks?[index].target = state.networks.first { $0.networkName == name }?.id ?? ""
            }
            for kind in [FileKind.secret, .config] {
                guard var container = spec.taskTemplate.containerSpec else { continue }
                kind.set(
                    kind.references(container).map { kind.reference("id-\($0.name ?? "")", $0.name, $0.file) },
                    in: &container)
                spec.taskTemplate.containerSpec = container
            }
            spec.taskTemplate.containerSpec?.image += "@sha256:0123"
            spec.taskTemplate.forceUpdate = 0
            spec.taskTemplate.runtime = "container"
            var service =
                change.existing ?? Service(id: "id-\(spec.name ?? "")", createdAt: .zero, spec: spec)
            service.previousSpec = change.existing?.spec
            service.spec = spec
            state.services.removeAll { $0.id == service.id }
            state.services.append(service)
        }
        return state
    }

    private func lines(_ text: String, _ state: StackState, prunes: Bool = false) throws -> [String] {
        StackChangesView.lines(try StackChanges(try stack(text), from: state), prunes: prunes)
    }

    private static let text = """
        services:
          web:
            image: web:1
            ports: ["8000:80", "8001:80"]
            environment: {LEVEL: info, KEY: "1"}
            configs: [conf]
            secrets: [key]
            deploy: {replicas: 2}
          db: {image: "db:1", networks: [back]}
        networks: {back: {internal: true}}
        configs: {conf: {content: one}}
        secrets: {key: {content: word}}
        """

    @Test func aBuildReplacesTheTasksOfAServiceWithoutADigest() throws {
        let stack = try stack("services: {web: {image: app}}")
        var state = try state(after: stack)
        state.services[0].spec.taskTemplate.containerSpec?.image = "app"
        #expect(try StackChanges(stack, from: state) { _ in true }.isEmpty)
        let changes = try StackChanges(stack, from: state, built: ["app:latest"]) { _ in true }
        #expect(changes.services.map(\.spec.taskTemplate.forceUpdate) == [1])
    }

    @Test func aNewStackIsCreated() throws {
        let lines = try lines(Self.text, StackState())
        #expect(lines.count == 6)
        #expect(lines[0...1] == ["+ network shop_back", "+ network shop_default"])
        #expect(lines[2].hasPrefix("+ secret shop_key-") && lines[3].hasPrefix("+ config shop_conf-"))
        // Scenario 2: both ports are there.
        #expect(lines[4] == "+ service shop_web  web:1, 2 replicas, ports *:8000->80/tcp, *:8001->80/tcp")
        #expect(lines[5] == "+ service shop_db  db:1, 1 replica")
    }

    @Test func aPortOn127001AloneIsShownSo() throws {
        let lines = try lines(
            "services: {db: {image: \"db:1\", ports: [\"127.0.0.1:5432:5432\", \"80:80\"]}}", StackState())
        #expect(lines.last == "+ service shop_db  db:1, 1 replica, ports 127.0.0.1:5432->5432/tcp, *:80->80/tcp")
    }

    @Test func freePortsOfARangeArePublishedOneForEachReplica() throws {
        let ports = [PortConfig(targetPort: 1, publishedPort: 8081), PortConfig(targetPort: 2, publishedPort: 8084)]
        let spec = ServiceSpec(
            name: "other", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "a")),
            endpointSpec: EndpointSpec(mode: .vip, ports: ports))
        let taken = StackState(services: [Service(id: "other", createdAt: .zero, spec: spec)])
        let text = """
            services:
              web: {image: "web:1", ports: ["8080-8084:80"], deploy: {replicas: 2}}
              db: {image: "db:1", ports: ["127.0.0.1:8080-8084:5432", "8080:1/udp"], deploy: {mode: global}}
            """
        #expect(
            try lines(text, taken).dropFirst() == [
                "+ service shop_web  web:1, 2 replicas, ports *:8080->80/tcp, *:8082->80/tcp",
                "+ service shop_db  db:1, global, ports *:8080->1/udp, 127.0.0.1:8083->5432/tcp",
            ])
        // Ports stay, also if lower ones become free.
        var later = try state(after: try stack(text), from: taken)
        later.services.removeAll { $0.id == "other" }
        #expect(try StackChanges(try stack(text), from: later).isEmpty)
        // Another service has 8081, and web gets 8082.
        #expect(throws: Failure.self) { try lines(text.replacing("8080-8084:5432", with: "8081-8082:5432"), taken) }
    }

    /// scenarios.md, Updates and rollbacks, 7: the same file is deployed twice.
    @Test func anUnchangedStackHasNoChanges() throws {
        let changes = try StackChanges(try stack(Self.text), from: try state(after: try stack(Self.text)))
        #expect(changes.isEmpty)
        #expect(changes.unchanged.map(\.name) == ["shop_web", "shop_db"])
        #expect(changes.warnings.isEmpty)
    }

    @Test func changesAreShownSettingBySetting() throws {
        let state = try state(after: try stack(Self.text))
        let changed = Self.text.replacing("web:1", with: "web:2").replacing("LEVEL: info", with: "LEVEL: debug, NEW: x")
            .replacing("8001:80", with: "8002:80")
        #expect(
            try lines(changed, state) == [
                "~ service shop_web  its tasks are replaced",
                "    EndpointSpec.Ports: + 8002->80/tcp, - 8001->80/tcp",
                "    Labels.com.docker.stack.image: web:1 -> web:2",
                "    ContainerSpec.Env: LEVEL changed, + NEW", "    ContainerSpec.Image: web:1@sha256:0123 -> web:2",
            ])
        let labelled = Self.text.replacing("replicas: 2", with: "replicas: 2, labels: {a: b}")
        #expect(try lines(labelled, state) == ["~ service shop_web  its tasks stay", "    Labels.a: none -> b"])
    }

    /// Scenario 1: users roll to the new version, and the former one goes when nobody can return to it.
    @Test func changedContentIsANewObject() throws {
        let first = try state(after: try stack(Self.text))
        let second = Self.text.replacing("content: one", with: "content: two")
        let changes = try StackChanges(try stack(second), from: first)
        #expect(changes.files.count == 1)
        #expect(changes.services.map(\.spec.name) == ["shop_web"])
        #expect(changes.services.first?.differences.map(\.path) == ["ContainerSpec.Configs"])
        #expect(changes.outdatedFiles.isEmpty)
        let later = try state(after: try stack(second), from: first)
        #expect(later.outdatedFiles(of: try stack(second)).isEmpty)
        let third = try stack(Self.text.replacing("content: one", with: "content: three"))
        #expect(try StackChanges(third, from: later).outdatedFiles.map(\.file.id) == [first.configs[0].id])
        #expect(try state(after: third, from: later).outdatedFiles(of: third).map(\.file.id) == [first.configs[0].id])
    }

    /// Scenario 12.
    @Test func servicesThatTheFilesNoLongerHaveAreLeftOver() throws {
        let state = try state(after: try stack(Self.text))
        let less = Self.text.replacing("  db: {image: \"db:1\", networks: [back]}\n", with: "")
        #expect(try lines(less, state) == ["  service shop_db is not in the files. It stays without --prune"])
        #expect(try lines(less, state, prunes: true) == ["- service shop_db"])
    }

    /// What the files say holds, as with 'docker compose up'.
    @Test func anImageThatWasSetByHandIsSetBack() throws {
        var state = try state(after: try stack(Self.text))
        let index = try #require(state.services.firstIndex { $0.name == "shop_web" })
        state.services[index].spec.taskTemplate.containerSpec?.image = "web:2@sha256:4567"
        #expect(
            try lines(Self.text, state) == [
                "~ service shop_web  its tasks are replaced", "    ContainerSpec.Image: web:2@sha256:4567 -> web:1",
            ])
        for same in ["web:1", "docker.io/library/web:1@sha256:89", "docker.io/web:1"] {
            state.services[index].spec.taskTemplate.containerSpec?.image = same
            #expect(try StackChanges(try stack(Self.text), from: state).isEmpty, "\(same)")
        }
    }

    @Test func aMemberKeepsTheNumberOfItsMainService() throws {
        let text = "services:\n  web: {image: \"web:1\"}\n  proxy: {image: \"web:1\", network_mode: \"service:web\"}"
        #expect(
            try lines(text, StackState()).suffix(2) == [
                "+ service shop_web  web:1, 1 replica", "+ service shop_proxy  web:1, beside shop_web",
            ])
        var state = try state(after: try stack(text))
        for index in state.services.indices { state.services[index].spec.mode = .global }
        for index in state.services.indices where state.services[index].name == "shop_web" {
            state.services[index].spec.mode = .replicated(4)
        }
        #expect(try StackChanges(try stack(text), from: state).isEmpty)
    }

    /// scenarios.md, Scheduling, 12: the service was scaled to 9, and the file is deployed again.
    @Test func aServiceThatWasScaledKeepsItsReplicas() throws {
        var state = try state(after: try stack(Self.text))
        for index in state.services.indices where state.services[index].name == "shop_web" {
            state.services[index].spec.mode = .replicated(9)
        }
        let changes = try StackChanges(try stack(Self.text), from: state)
        #expect(changes.isEmpty)
        #expect(changes.warnings == ["shop_web keeps its 9 replicas. The files still say 2, as when it was scaled"])
        let changed = Self.text.replacing("replicas: 2", with: "replicas: 3")
        #expect(
            try lines(changed, state) == [
                "~ service shop_web  its tasks stay", "    Labels.martlet.stack.replicas: 2 -> 3",
                "    Mode.Replicated.Replicas: 9 -> 3",
            ])
    }

    @Test func aServiceThatIsScaledAutomaticallyKeepsItsReplicas() throws {
        let text =
            "services: {web: {image: a, deploy: {replicas: 1, labels: {martlet.scale.schedule: \"0 8 * * * = 3\"}}}}"
        var state = try state(after: try stack(text))
        state.services[0].spec.mode = .replicated(3)
        #expect(try StackChanges(try stack(text), from: state).warnings.isEmpty)
        #expect(
            try lines(text.replacing("replicas: 1", with: "replicas: 2"), state) == [
                "~ service shop_web  its tasks stay", "    Labels.martlet.stack.replicas: 1 -> 2",
            ])
    }

    @Test func platformsThatDockerHasSetStayWithTheImage() throws {
        let text = "services: {web: {image: \"web:1\"}}"
        let paths = { (text: String, state: StackState) in
            try StackChanges(try self.stack(text), from: state).services.flatMap(\.differences).map(\.path)
        }
        var state = try state(after: try stack(text))
        var placement = Placement()
        placement.platforms = [.init(architecture: "amd64", os: "linux")]
        state.services[0].spec.taskTemplate.placement = placement
        #expect(try paths(text, state) == [])
        #expect(try paths(text.replacing("web:1", with: "web:2"), state).contains("Placement.Platforms"))
        let named = try self.state(after: try stack(text.replacing("image", with: "platform: linux/amd64, image")))
        #expect(try paths(text, named) == ["Labels.martlet.stack.platform", "Placement.Platforms"])
    }

    @Test func tasksThatStayKeepTheFormOfTheirSettings() throws {
        let stack = try self.stack("services: {web: {image: a, environment: [A=1, B=2]}}")
        var state = try self.state(after: stack)
        state.services[0].spec.labels?[Label.replicas.name] = nil
        state.services[0].spec.taskTemplate.containerSpec?.env = ["B=2", "A=1"]
        let change = try #require(try StackChanges(stack, from: state).services.first)
        #expect(change.differences.map(\.path) == ["Labels.martlet.stack.replicas"])
        #expect(change.spec.taskTemplate.containerSpec == state.services[0].spec.taskTemplate.containerSpec)
    }

    @Test func aServiceThatGivesUpAPortIsUpdatedFirst() throws {
        let text = "services:\n  a: {image: a}\n  b: {image: b, ports: [\"80:80\"]}"
        let moved = "services:\n  a: {image: a, ports: [\"80:80\"]}\n  b: {image: b}"
        let state = try state(after: try stack(text))
        #expect(try StackChanges(try stack(moved), from: state).services.map(\.service.key) == ["b", "a"])
        let dependent = moved.replacing("image: b", with: "image: b, depends_on: [a]")
        #expect(try StackChanges(try stack(dependent), from: state).services.map(\.service.key) == ["a", "b"])
        let releases = { (text: String) in
            try StackChanges(try stack(text), from: state).services.flatMap(\.portHandovers).map(\.service.key)
        }
        #expect(try releases(moved).isEmpty)
        #expect(try releases(dependent) == ["b"])
        #expect(try releases(text.replacing("image: ", with: "ports: ['80:80'], image: ", maxReplacements: 1)).isEmpty)
    }

    @Test func aTmpfsIsShownAsOne() throws {
        let state = try state(after: try stack("services: {web: {image: a}}"))
        #expect(
            try lines("services: {web: {image: a, tmpfs: [/t], volumes: [/v]}}", state).last
                == "    ContainerSpec.Mounts: + new volume on /v, + tmpfs on /t")
    }

    @Test func aModeThatCannotChangeIsReportedWithItsLine() throws {
        let state = try state(after: try stack("services: {web: {image: a}}"))
        let failure = #expect(throws: Failure.self) {
            try lines("services:\n  web: {image: a, deploy: {mode: global}}", state)
        }
        #expect(failure?.message == "compose.yaml:2: shop_web is replicated, which cannot be changed")
    }

    @Test func immutableSettingsAreReported() throws {
        let state = try state(after: try stack(Self.text))
        let open = try StackChanges(
            try stack(Self.text.replacing("internal: true", with: "internal: false")), from: state)
        #expect(open.warnings.first?.hasPrefix("the network shop_back keeps its settings") == true)
        #expect(throws: Failure.self) {
            try StackChanges(try stack(Self.text.replacing("replicas: 2", with: "mode: global")), from: state)
        }
        for section in [
            "networks: {default: {external: true, name: none}}", "networks: {default: {external: {name: none}}}",
        ] {
            let changes = try StackChanges(try stack("services: {web: {image: a}}\n\(section)"), from: state)
            #expect(changes.services.first?.service.spec.taskTemplate.networks?.map(\.target) == ["none"])
        }
        let named = "services: {web: {image: a, configs: [c]}}\nconfigs: {c: {name: own, content: one}}"
        let made = try self.state(after: try stack(named), from: StackState())
        #expect(try StackChanges(try stack(named), from: made).isEmpty)
        #expect(throws: Failure.self) {
            try StackChanges(try stack(named.replacing("content: one", with: "content: two")), from: made)
        }
    }

    @Test(arguments: ["enable_ipv6: true", "driver_opts: {encrypted: \"\"}"])
    func aNetworkSettingThatTheFilesDropIsReported(setting: String) throws {
        let text = "services: {web: {image: a}}\nnetworks: {default: {\(setting)}}"
        let state = try state(after: try stack(text))
        #expect(try StackChanges(try stack(text), from: state).warnings.isEmpty)
        let changes = try StackChanges(try stack(text.replacing(setting, with: "")), from: state)
        #expect(changes.warnings.first?.hasPrefix("the network shop_default keeps its settings") == true)
    }

    /// A stack that the docker command has deployed differs only where it has to.
    @Test func fieldsThatSayNothingAreNoDifference() throws {
        var other = ServiceSpec(
            name: "a", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "a", env: ["B=2", "A=1"])))
        var one = other
        one.taskTemplate.containerSpec?.env = ["A=1", "B=2"]
        other.taskTemplate.resources = ResourceRequirements()
        other.taskTemplate.placement = Placement(constraints: [])
        other.taskTemplate.containerSpec?.privileges = Privileges()
        other.taskTemplate.containerSpec?.tty = false
        other.taskTemplate.containerSpec?.user = ""
        other.taskTemplate.runtime = "container"
        #expect(try SpecDifference.list(one, other).isEmpty)
        other.taskTemplate.containerSpec?.args = ["b", "a"]
        one.taskTemplate.containerSpec?.args = ["a", "b"]
        #expect(try SpecDifference.list(one, other).map(\.path) == ["ContainerSpec.Args"])
    }
}
