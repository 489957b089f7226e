import DockerAPI
import Model
import TestSupport
import Testing

@testable import Compose

/// What projects are in a cluster. Scenarios are those of scenarios.md, Compose files.
struct StackTests {
    func service(_ settings: String, more: String = "") throws -> StackService {
        let files = ProjectFiles(["compose.yaml": "services: {web: {image: \"web:1\", \(settings)}}\n\(more)"])
        return try #require(try files.stack()["web"])
    }

    private func container(_ settings: String, more: String = "") throws -> ContainerSpec {
        try #require(try service(settings, more: more).spec.taskTemplate.containerSpec)
    }

    @Test func aServiceIsNamedAndLabelledAsDockerDoesIt() throws {
        let service = try service(
            "networks: {front: {aliases: [www]}}, labels: [a=b], deploy: {labels: {c: d}}", more: "networks: {front: }")
        #expect(service.spec.name == "shop_web")
        #expect(
            service.spec.labels == [
                "c": "d", "com.docker.stack.namespace": "shop", "com.docker.stack.image": "web:1",
                "martlet.stack.replicas": "1",
            ])
        #expect(service.spec.taskTemplate.containerSpec?.labels == ["a": "b", "com.docker.stack.namespace": "shop"])
        #expect(service.spec.taskTemplate.networks == [.init(target: "shop_front", aliases: ["www", "web"])])
        #expect(service.spec.mode == .replicated(1))
    }

    @Test func aLabelNamesAllThatAServiceNeedsOutsideOfItsGroup() throws {
        let text = """
            services:
              web: {image: a, depends_on: [migrate], pre_start: [{command: "true"}]}
              helper: {image: a, network_mode: "service:web"}
              migrate: {image: a, depends_on: [db]}
              db: {image: a}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        let labels = ["web", "helper", "migrate", "db"].map { stack[$0]?.spec.labels?[Label.dependsOn.name] }
        #expect(labels == ["db,migrate", "db,migrate", "db", nil])
        #expect(stack["web"]?.spec.dependencies == ["shop_db", "shop_migrate"])
    }

    @Test func namesThatLookTheSameAreTwoVariablesAndNoLabels() throws {
        let (composed, decomposed) = ("\u{C9}", "E\u{301}")
        let spec = try container("environment: {\"\(composed)\": 1, \"\(decomposed)\": 2}")
        #expect(
            Set((spec.env ?? []).map { Array($0.utf8) }) == [
                Array("\(composed)=1".utf8), Array("\(decomposed)=2".utf8),
            ])
        #expect(throws: ComposeError.self) { try container("labels: [\"\(composed)=1\", \"\(decomposed)=2\"]") }
    }

    /// scenarios.md, Jobs: so many complete, and all at once. What has completed is not restarted, as the orchestrator has it.
    @Test func replicasOfAJobAreItsCompletions() throws {
        let spec = try service("deploy: {mode: replicated-job, replicas: 5, restart_policy: {condition: any}}").spec
        #expect(spec.mode == .replicatedJob(total: 5, atOnce: 5) && spec.taskTemplate.restartPolicy?.condition == .any)
    }

    @Test func theWholeOfDeployIsRead() throws {
        let spec = try service(
            """
            deploy: {
              replicas: 4, endpoint_mode: dnsrr,
              update_config: {parallelism: 2, delay: 10s, failure_action: rollback, monitor: 1m, max_failure_ratio: 0.5, order: start-first},
              rollback_config: {parallelism: 0},
              restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s},
              placement: {constraints: [node.role == worker], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2},
              resources: {limits: {cpus: "0.50", memory: 50M, pids: 100}, reservations: {cpus: 0.25, memory: 20M}}}
            """
        ).spec
        #expect(spec.mode == .replicated(4))
        #expect(spec.endpointSpec?.mode == .dnsrr)
        #expect(
            spec.updateConfig
                == UpdateConfig(
                    parallelism: 2, delay: 10_000_000_000, failureAction: "rollback", monitor: 60_000_000_000,
                    maxFailureRatio: 0.5, order: "start-first"))
        #expect(spec.rollbackConfig?.parallelism == 0)
        #expect(
            spec.taskTemplate.restartPolicy
                == RestartPolicy(condition: .onFailure, delay: 5_000_000_000, maxAttempts: 3, window: 120_000_000_000))
        #expect(
            spec.taskTemplate.placement
                == Placement(
                    constraints: ["node.role == worker"],
                    preferences: [.init(spread: .init(descriptor: "node.labels.zone"))],
                    maxReplicas: 2))
        #expect(
            spec.taskTemplate.resources
                == ResourceRequirements(
                    limits: Resources(nanoCPUs: 500_000_000, memoryBytes: 50 << 20, pids: 100),
                    reservations: Resources(nanoCPUs: 250_000_000, memoryBytes: 20 << 20)))
    }

    @Test func settingsOfContainersAreRead() throws {
        let container = try container(
            """
            entrypoint: /start, command: ["-v"], hostname: h, working_dir: /w, user: "1000", group_add: [audio], tty: true,
            read_only: true, stop_signal: SIGINT, stop_grace_period: 1m30s, init: true, cap_add: [NET_ADMIN],
            sysctls: {net.core.somaxconn: 1024}, ulimits: {nproc: 65535, nofile: {soft: 20000, hard: 40000}},
            extra_hosts: ["db:10.0.0.1", "six=[::1]"], tmpfs: "/run:size=64M,mode=755", oom_score_adj: -5,
            healthcheck: {test: [CMD, check], interval: 1m30s, retries: 3, start_period: 40s},
            privileged: true, devices: ["/dev/fuse"], shm_size: 1gb, pid: host, cpuset: 0-1, security_opt: ["no-new-privileges:true"]
            """)
        #expect(container.command == ["/start"])
        #expect(container.args == ["-v"])
        #expect(container.groups == ["audio"])
        #expect(container.stopGracePeriod == 90_000_000_000)
        #expect(container.sysctls == ["net.core.somaxconn": "1024"])
        #expect(
            container.ulimits == [
                .init(name: "nofile", soft: 20_000, hard: 40_000), .init(name: "nproc", soft: 65_535, hard: 65_535),
            ])
        #expect(container.hosts == ["10.0.0.1 db", "::1 six"])
        #expect(container.mounts?.first?.tmpfsOptions == .init(sizeBytes: 64 << 20, mode: 0o755))
        #expect(
            container.healthcheck
                == HealthCheck(
                    test: ["CMD", "check"], interval: 90_000_000_000, startPeriod: 40_000_000_000, retries: 3))
        let host = try #require(container.hostOptions)
        #expect(host.isPrivileged == true)
        #expect(host.devices == [.init(hostPath: "/dev/fuse")])
        #expect(host.sharedMemoryBytes == 1 << 30)
        #expect(host.pidMode == "host")
        #expect(try self.container("healthcheck: {disable: true}").healthcheck == HealthCheck.none)
    }

    @Test func volumesAreNamedAfterTheStack() throws {
        let definitions = """
            volumes:
              data: {driver_opts: {type: nfs}}
              own: {name: mine}
              there: {external: true, name: older}
            """
        let mounts = try #require(
            try container("volumes: [\"data:/a:ro\", \"own:/b\", \"there:/c\", /d]", more: definitions).mounts)
        #expect(mounts.map(\.source) == ["shop_data", "mine", "older", nil])
        #expect(mounts.map(\.target) == ["/a", "/b", "/c", "/d"])
        #expect(mounts[0].readOnly == true)
        #expect(mounts[0].volumeOptions?.driverConfig?.options == ["type": "nfs"])
        #expect(mounts[0].volumeOptions?.labels == [Stack.nameLabel: "shop"])
        #expect(mounts[2].volumeOptions == nil)
        let files = ProjectFiles(["compose.yaml": "services:\n  web:\n    image: a\n    volumes: [\"none:/a\"]"])
        #expect(files.problem() == "compose.yaml:4: the volume none is not defined under 'volumes'")
    }

    /// Scenario 13.
    @Test func filesHaveTheirOwnersAndModes() throws {
        let secrets = """
            secrets: {key: {content: x}, other: {external: true}}
            configs: {conf: {file: web.conf}}
            """
        let files = ProjectFiles([
            "compose.yaml": """
            services:
              web:
                image: a
                secrets: [{source: key, target: /etc/key, uid: "1000", gid: 50, mode: 0400}, other]
                configs: [{source: conf, mode: "0440"}]
            \(secrets)
            """, "web.conf": "listen 80;",
        ])
        let container = try #require(try files.stack()["web"]?.spec.taskTemplate.containerSpec)
        #expect(
            container.secrets?.map(\.file) == [
                .init(name: "other", uid: "0", gid: "0", mode: 0o444),
                .init(name: "/etc/key", uid: "1000", gid: "50", mode: 0o400),
            ])
        #expect(container.secrets?.first?.secretName == "other")
        #expect(container.configs?.first?.file?.mode == 0o440)
        #expect(container.configs?.first?.configName?.hasPrefix("shop_conf-") == true)
    }

    /// Scenario 1: other content is another object.
    @Test func namesOfFilesFollowTheirContent() throws {
        let text = """
            services: {web: {image: a, configs: [conf], secrets: [key]}}
            configs: {conf: {file: web.conf}}
            secrets: {key: {environment: KEY}}
            """
        func names(_ conf: String, _ key: String) throws -> [String] {
            let stack = try ProjectFiles(["compose.yaml": text, "web.conf": conf], variables: ["KEY": key]).stack()
            #expect(stack.files.map(\.spec.data?.bytes) == [Array(key.utf8), Array(conf.utf8)])
            #expect(stack["web"]?.spec.taskTemplate.containerSpec?.files.map(\.name) == stack.files.map(\.spec.name))
            return stack.files.map(\.spec.name)
        }
        let first = try names("a", "b")
        #expect(try names("a", "b") == first)
        #expect(first[1] == "shop_conf-ca978112ca1b")
        #expect(first[0].hasPrefix("shop_key-"))
        #expect(try names("c", "b")[0] == first[0])
        #expect(try names("c", "b")[1] != first[1])
        #expect(try names("a", "d")[0] != first[0])
    }

    /// Scenario 14.
    @Test func unsupportedSettingsAreListed() throws {
        let text = """
            services:
              web:
                image: a
                container_name: x
                links: ["db:database"]
                deploy:
                  resources: {reservations: {devices: [{capabilities: [tpu]}]}}
                networks: {front: {ipv4_address: 10.0.0.5}}
                x-own: 1
              db: {image: b, links: [web], expose: [80]}
            networks: {front: {driver: macvlan, x-own: 1}}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(
            stack["web"]?.spec.taskTemplate.networks?.first?.aliases == ["web", "x"], "others reach it by that name")
        let plain = try ProjectFiles(["compose.yaml": text.replacing("macvlan", with: "bridge")]).stack()
        #expect(!plain.notices.contains { $0.key == "driver" })
        #expect(
            stack.notices.map { "\($0.place?.line ?? 0) \($0.subject) \($0.key)" } == [
                "8 service web networks.front.ipv4_address", "7 service web deploy.resources.reservations.devices",
                "11 network front driver",
            ])
    }

    @Test func settingsOfOneMachineWorkWithoutAWarning() throws {
        let text = """
            services:
              web:
                {image: a, links: ["db:database"], extra_hosts: ["host.docker.internal:host-gateway"],
                 deploy: {restart_policy: {condition: unless-stopped}}}
              db: {image: b, networks: [default, back], deploy: {restart_policy: {condition: always}}}
            networks: {back: {}}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(
            stack.notices.isEmpty && stack.services.allSatisfy { $0.spec.taskTemplate.restartPolicy?.condition == .any }
        )
        #expect(stack["web"]?.spec.taskTemplate.containerSpec?.hosts == ["host-gateway host.docker.internal"])
        #expect(stack["db"]?.spec.taskTemplate.networks?.map(\.aliases) == [["db"], ["db", "database"]])
    }

    @Test func networksHaveIPv6WhereTheFileAsksForIt() throws {
        let text = """
            services: {web: {image: a, networks: [front, back]}}
            networks:
              front: {enable_ipv6: true, ipam: {config: [{subnet: 10.5.0.0/24}, {subnet: "fd00:5::/64"}]}}
              back: {enable_ipv6: false}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(stack.notices.isEmpty)
        let front = try #require(stack.networks.first(where: { $0.name == "shop_front" }))
        #expect(front.hasIPv6 && front.ipam?.config?.map(\.subnet) == ["10.5.0.0/24", "fd00:5::/64"])
        #expect(stack.networks.first(where: { $0.name == "shop_back" })?.hasIPv6 == false)
    }

    @Test func devicesOfVendorsAreRequestsOfTheService() throws {
        let options = try container(
            """
            devices: ["vendor.com/class=a:0", "/dev/fuse", {source: vendor.com/class=b}],
            gpus: [{driver: nvidia, device_ids: ["1"]}],
            deploy: {resources: {reservations: {devices: [{capabilities: [gpu], count: 2}]}}}
            """
        ).hostOptions
        #expect(options?.devices == [.init(hostPath: "/dev/fuse")])
        #expect(
            options?.deviceRequests == [
                .init(count: 2, capabilities: [["gpu"]]), .named(["vendor.com/class=a:0", "vendor.com/class=b"]),
                .init(driver: "nvidia", deviceIDs: ["1"], capabilities: [["gpu"]]),
            ])
        #expect(try container("gpus: all").hostOptions?.deviceRequests == [.init(count: -1, capabilities: [["gpu"]])])
        let files = ProjectFiles(["compose.yaml": "services: {web: {image: a, gpus: [{count: 1, device_ids: [a]}]}}"])
        #expect(files.problem().contains("cannot set both Count and DeviceIDs"))
    }

    @Test func commandsBesideContainersAndOpenInputBelongToTheService() throws {
        let text = """
            services:
              web:
                image: a
                stdin_open: true
                cgroup_parent: batch.slice
                post_start:
                  - {command: sh -c "echo hi", user: "33", privileged: true, working_dir: /srv, environment: {B: 2, A: 1}}
                  - command: [/warm-up]
                pre_stop: [{command: /drain}]
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        let container = try #require(stack["web"]?.spec.taskTemplate.containerSpec)
        var first = ContainerHook(["sh", "-c", "echo hi"])
        (first.user, first.isPrivileged, first.directory, first.environment) = ("33", true, "/srv", ["A=1", "B=2"])
        #expect(container.postStart == [first, ContainerHook(["/warm-up"])])
        #expect(container.preStop == [ContainerHook(["/drain"])])
        #expect(container.openStdin == true && container.hostOptions?.cgroupParent == "batch.slice")
        #expect(stack.notices.isEmpty, "\(stack.notices)")
    }

    /// Scenario 7.
    @Test func dependenciesComeFirst() throws {
        let text = """
            services:
              web: {image: a, depends_on: {api: {condition: service_healthy}}}
              api: {image: a, depends_on: {setup: {condition: service_completed_successfully}}}
              setup: {image: a}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(stack.services.map(\.key) == ["setup", "api", "web"])
        #expect(stack["web"]?.dependencies == ["api": .healthy])
        #expect(stack["setup"]?.spec.taskTemplate.restartPolicy?.condition == RestartPolicy.Condition.none)
        #expect(stack["api"]?.spec.taskTemplate.restartPolicy == nil)
    }

    @Test func linkedServicesComeFirstUnlessTheyLinkBack() throws {
        let text = """
            services:
              web: {image: a, links: [api, "nosuch"]}
              api: {image: a, links: ["db:database"]}
              db: {image: a, links: [web, db]}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        #expect(stack.services.map(\.key) == ["db", "api", "web"])
        #expect(stack["web"]?.dependencies == ["api": .started])
        #expect(stack["db"]?.dependencies == [:])
    }

    @Test func everyServiceThatNamesABuiltImageIsLabelled() throws {
        let text = """
            services:
              web: {build: {context: ., tags: ["app:2"]}, image: app}
              same: {image: "docker.io/library/app:latest"}
              tagged: {image: "app:2"}
              other: {image: "app:3"}
            """
        let services = try ProjectFiles(["compose.yaml": text]).stack().services
        let labelled = services.filter { $0.spec.labels?[Label.built.name] != nil }
        #expect(Set(labelled.map(\.key)) == ["web", "same", "tagged"])
    }

    @Test func anImageIsBuiltWhereThereIsNone() throws {
        let text = "services: {web: {build: {context: ./app, target: final, args: [A=1], ssh: [default]}}}"
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        var build = StackBuild(image: "shop-web", context: "/work/app")
        build.target = "final"
        build.arguments = ["A": "1"]
        #expect(stack["web"]?.build == build)
        #expect(stack["web"]?.spec.taskTemplate.containerSpec?.image == "shop-web")
        #expect(stack.notices.map(\.key) == ["build.ssh"])
        #expect(
            ProjectFiles(["compose.yaml": "services: {web: {user: a}}"]).problem()
                == "compose.yaml:1: the service web needs an image or a build")
    }

    @Test(arguments: [
        ("image: a, deploy: {replicas: many}", "services.web.deploy.replicas must be a whole number"),
        ("image: a, deploy: {mode: global, replicas: 2}", "services.web.deploy: a service in global mode"),
        ("image: a, stop_grace_period: 5", "services.web.stop_grace_period must be a duration such as 1m30s, not '5'"),
        ("image: a, restart: often", "services.web.restart must be no, always"),
        ("image: a, networks: [none]", "the network none is not defined under 'networks'"),
        ("image: a, secrets: [none]", "the secret none is not defined under 'secrets'"),
        ("image: a, init: maybe", "services.web.init must be true or false, not 'maybe'"),
        ("image: a, mem_limit: much", "services.web.mem_limit must be a size such as 512M"),
    ])
    func wrongValuesAreExplained(settings: String, problem: String) {
        let files = ProjectFiles(["compose.yaml": "services: {web: {\(settings)}}"])
        #expect(files.problem().hasPrefix("compose.yaml:1: \(problem)"), "\(files.problem())")
    }

    @Test func namesThatAClusterCannotHaveAreRefused() {
        for name in ["my web", String(repeating: "a", count: 60), "é"] {
            let files = ProjectFiles(["compose.yaml": "services: {\(name): {image: a}}"])
            #expect(files.problem().contains("is not a valid name"))
        }
    }

    @Test func damagedFilesNeverTrap() async throws {
        let text = """
            services:
              web: &web
                image: "a:${TAG:-1}"
                ports: ["80:80", {target: 1}]
                volumes: ["a:/b:ro", {type: bind, source: ., target: /c}]
                deploy: {replicas: 2, resources: {limits: {cpus: "1", memory: 5M}}}
                depends_on: {db: {condition: service_healthy}}
                environment: [A=1, B]
              db: {<<: *web, extends: web, depends_on: !reset }
            volumes: {a: }
            """
        let mutator = Mutator(
            [Array(text.utf8)],
            spice: ["!reset ", "!override ", "null", "-1", "99999999999999999999", "[]", "{}", ": ", "$", "\"\""].map {
                Array($0.utf8)
            },
            seed: 3)
        try await mutator.feed(atLeast: 3_000) { bytes, _ in
            let sources = ProjectSources(folder: "/work") { _ in
                nil
            } read: { path, _ in
                path == "/work/a" ? bytes : nil
            }
            guard let project = try? Project(.init(files: ["a"]), from: sources) else { return false }
            return (try? Stack("shop", of: project, from: sources)) != nil
        }
    }
}
