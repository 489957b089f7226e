import Access
import DockerAPI
import Testing

@Suite struct ContainerOutlineTests {
    @Test func ordinaryContainerHasNoReach() {
        var outline = ContainerOutline()
        outline.mounts = [.memory, .volume("data", hasDriverOptions: false)]
        outline.addedCapabilities = ["CHOWN"]
        outline.options.cpuShares = 512
        outline.logOptions = ["tag": "unix://", "max-size": "1m"]
        #expect(outline.reach == [])
    }

    @Test func eachWayToTheNodeIsNamed() {
        var outline = ContainerOutline()
        outline.mounts = [.path("/etc"), .volume("bound", hasDriverOptions: true)]
        outline.isOnHostNetwork = true
        outline.options.pidMode = "host"
        outline.addedCapabilities = ["SYS_ADMIN"]
        outline.hasPrivilegedCommand = true
        outline.logOptions = ["syslog-tls-key": "/key"]
        outline.joined = [.network(ofContainer: "web")]
        let expected: [NodeReach] = [
            .path("/etc"), .volume("bound"), .hostNetwork, .hostOptions, .capabilities, .privilegedCommand,
            .logOption("syslog-tls-key", value: "/key"), .network(ofContainer: "web"),
        ]
        #expect(outline.reach == expected)
    }

    @Test(arguments: [
        "unix:///run/a.sock", "unixgram:///dev/log", "tcp://127.0.0.1:8500", "udp://127.9.9.9", "127.0.0.1:24224",
        "tcp://0.0.0.0:1", "tcp://LocalHost:1", "tcp://localhost.:1", "tcp+tls://[::1]:1", "tcp://[::]",
        "tcp://::1:514",
        "tcp://[::ffff:127.0.0.1]:1", "tcp://127.1:1", "tcp://2130706433:1", "tcp://0x7f000001:1", "tcp://0177.0.0.1:1",
        "tcp://[127.0.0.1]:1", "tcp://127.0.0.1 a:1", "tcp://:1", "",
    ]) func logAddressOnTheNodeIsReach(address: String) {
        var outline = ContainerOutline()
        outline.logOptions = ["fluentd-address": address]
        #expect(outline.reach == [.logOption("fluentd-address", value: address)])
    }

    @Test(arguments: ["tcp://logs.example:514", "udp://192.0.2.7", "logs:24224", "tcp+tls://[2001:db8::1]:6514"])
    func logServerIsNoReach(address: String) {
        var outline = ContainerOutline()
        outline.logOptions = ["syslog-address": address]
        #expect(outline.reach == [])
    }
}
