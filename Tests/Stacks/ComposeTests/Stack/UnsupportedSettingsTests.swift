import DockerAPI
import Model
import Testing

@testable import Compose

/// Each key of the Compose specification is honoured, or reported with its file and line.
struct UnsupportedSettingsTests {
    private func stack(_ setting: String) throws -> Stack {
        try ProjectFiles([
            "compose.yaml": """
            services:
              web:
                image: a
                \(setting)
            networks: {front: }
            """
        ]).stack()
    }

    @Test(arguments: [
        ("attach: false", "attach"),
        ("build: {context: ., cache_to: [a]}", "build.cache_to"),
        ("build: {context: ., cache_to: [a]}", "build.cache_to"),
        ("build: {context: ., entitlements: [a]}", "build.entitlements"),
        ("build: {context: ., isolation: a}", "build.isolation"),
        ("build: {context: ., no_cache_filter: [a]}", "build.no_cache_filter"),
        ("build: {context: ., platforms: [linux/arm64]}", "build.platforms"),
        ("build: {context: ., privileged: true}", "build.privileged"),
        ("build: {context: ., provenance: true}", "build.provenance"),
        ("build: {context: ., sbom: true}", "build.sbom"),
        ("build: {context: ., ssh: [default]}", "build.ssh"),
        ("build: {context: ., ulimits: {nproc: 5}}", "build.ulimits"), ("command: []", "command"),
        ("cpu_count: 2", "cpu_count"), ("cpu_percent: 50", "cpu_percent"),
        ("credential_spec: {file: a.json}", "credential_spec"),
        (
            "deploy: {resources: {reservations: {devices: [{capabilities: [tpu]}]}}}",
            "deploy.resources.reservations.devices"
        ),
        ("develop: {watch: []}", "develop"), ("devices: [fuse]", "devices"),
        ("external_links: [a]", "external_links"), ("extra_hosts: [\"a=db.example\"]", "extra_hosts"),
        ("gpus: [{driver: magic}]", "gpus"), ("ipc: \"service:db\"", "ipc"), ("isolation: hyperv", "isolation"),
        ("mac_address: 02:42:ac:11:00:03", "mac_address"),
        ("models: [llm]", "models"), ("network_mode: \"container:a\"", "network_mode"),
        ("networks: {front: {gw_priority: 1}}", "networks.front.gw_priority"),
        ("networks: {front: {interface_name: eth7}}", "networks.front.interface_name"),
        ("networks: {front: {ipv4_address: 10.0.0.5}}", "networks.front.ipv4_address"),
        ("networks: {front: {ipv6_address: \"fd00::5\"}}", "networks.front.ipv6_address"),
        ("networks: {front: {link_local_ips: [169.254.0.5]}}", "networks.front.link_local_ips"),
        ("networks: {front: {mac_address: \"02:42:ac:11:00:03\"}}", "networks.front.mac_address"),
        ("networks: {front: {priority: 1}}", "networks.front.priority"), ("pid: \"container:a\"", "pid"),
        ("platform: linux/arm/v6", "platform"), ("pull_policy: never", "pull_policy"),
        ("pull_policy: build", "pull_policy"), ("pull_policy: daily", "pull_policy"),
        ("pull_policy: every_12h", "pull_policy"), ("pull_refresh_after: 24h", "pull_refresh_after"),
        ("storage_opt: {size: 1G}", "storage_opt"), ("tmpfs: \"/run:suid\"", "tmpfs"),
        ("use_api_socket: true", "use_api_socket"), ("volumes: [\"/a:/b:z\"]", "volumes.bind.selinux"),
        ("volumes_from: [db]", "volumes_from"),
    ])
    func settingWithoutEffectIsReportedWithItsLine(setting: String, key: String) throws {
        let notices = try stack(setting).notices
        #expect(notices.map(\.key) == [key])
        #expect(notices.first?.place == Place(file: "compose.yaml", line: 4))
        #expect(notices.first?.subject == "service web")
    }

    @Test(arguments: [
        "attach: true", "command: null", "entrypoint: ", "entrypoint: /start\n    command: []", "expose: [80]",
        "links: [db]", "platform: linux/arm64/v8", "pull_policy: missing", "pull_policy: always",
        "use_api_socket: false", "x-own: 1",
    ])
    func settingThatAsksForNothingElseIsNotReported(setting: String) throws {
        let stack = try stack(setting)
        #expect(stack.notices.isEmpty, "\(stack.notices)")
        #expect(stack["web"]?.spec.taskTemplate.containerSpec?.args == nil)
    }

    @Test(arguments: [
        ("networks: {front: {enable_ipv4: false}}", "enable_ipv4"),
        ("networks: {front: {driver: macvlan}}", "driver"),
        ("networks: {front: {ipam: {options: {a: b}}}}", "ipam.options"),
        ("secrets: {key: {content: x, driver: vault}}", "driver"),
        ("secrets: {key: {content: x, driver_opts: {a: b}}}", "driver_opts"), ("models: {llm: {model: a}}", "models"),
    ])
    func settingOutsideOfServicesIsReportedWithItsLine(setting: String, key: String) throws {
        let definitions = setting.hasPrefix("networks") ? "secrets: {key: {content: x}}" : "networks: {front: }"
        let secrets = setting.hasPrefix("models") ? "\nsecrets: {key: {content: x}}" : ""
        let text = """
            services: {web: {image: a, networks: [front], secrets: [key]}}
            \(setting)
            \(definitions)\(secrets)
            """
        let notices = try ProjectFiles(["compose.yaml": text]).stack().notices
        #expect(notices.map(\.key) == [key])
        #expect(notices.first?.place == Place(file: "compose.yaml", line: 2))
    }

    @Test(arguments: [
        ("provider: {type: cloud}", "services.web.provider: clusters cannot run a service by another program"),
        (
            "volumes: [{type: image, source: a, target: /b}]",
            "services.web.volumes: clusters have no mounts of type image. Use volume, bind, tmpfs or cluster"
        ), ("env_file: {path: a.env, format: json}", "the format of a.env must be raw, or left out, not 'json'"),
        (
            "blkio_config: {device_read_bps: [{path: /dev/sda}]}",
            "services.web.blkio_config.device_read_bps: an entry needs"
        ),
    ])
    func settingThatCannotBeLeftOutIsRefused(setting: String, problem: String) {
        let files = ProjectFiles(["compose.yaml": "services:\n  web:\n    image: a\n    \(setting)"])
        #expect(files.problem().hasPrefix("compose.yaml:4: \(problem)"), "\(files.problem())")
    }

    @Test func settingsThatSwarmLacksAreKept() throws {
        let stack = try stack("<<: {entrypoint: '', domainname: example.com, tmpfs: '/run:uid=5,nosuid,exec'}")
        var container = try #require(stack["web"]?.spec.taskTemplate.containerSpec)
        #expect(stack.notices.isEmpty && container.labels?[ContainerSpec.noEntrypointLabel] != nil)
        #expect(container.sysctls == ["kernel.domainname": "example.com"])
        #expect(container.tmpfsOptions(at: "/run") == ["uid=5", "exec"])
        container.labels?[ContainerSpec.tmpfsLabel(at: "/run")] = "dev,rbind,uid=x,gid=7"
        #expect(container.tmpfsOptions(at: "/run") == ["gid=7"])
    }

    @Test func limitsOfDisksAreKept() throws {
        let stack = try stack(
            "blkio_config: {weight: 300, weight_device: [{path: /dev/sda, weight: 400}], "
                + "device_read_bps: [{path: /dev/sdb, rate: 12mb}], device_write_iops: [{path: /dev/sdb, rate: 30}]}")
        let options = try #require(stack["web"]?.spec.taskTemplate.containerSpec?.hostOptions)
        #expect(options.blockWeight == 300)
        #expect(options.blockWeightDevices == [.init(path: "/dev/sda", weight: 400)])
        #expect(options.blockReadBytes == [.init(path: "/dev/sdb", rate: 12 << 20)])
        #expect(options.blockWriteOperations == [.init(path: "/dev/sdb", rate: 30)])
        #expect(options.blockWriteBytes == nil && options.blockReadOperations == nil && stack.notices.isEmpty)
    }

    @Test func labelsForManagersOnContainersAreReported() throws {
        #expect(
            try stack("labels: {martlet.priority: 90, team: red}").notices.map(\.description) == [
                "compose.yaml:4: service web, labels: martlet.priority has no effect on containers. Move it to deploy.labels"
            ])
        #expect(try stack("deploy: {labels: {martlet.priority: 90}}").notices.isEmpty)
    }

    @Test func moreReplicasThanManagersAcceptAreRefused() throws {
        #expect(try stack("scale: 100000")["web"]?.spec.mode == .replicated(100_000))
        let error = #expect(throws: ComposeError.self) { try stack("deploy: {replicas: 100001}") }
        #expect(error?.message == "services.web.deploy.replicas must be a whole number from 0 to 100000, not '100001'")
    }
}
