import DockerAPI
import Foundation
import Testing

@testable import APIClient
@testable import clusterctl

/// What `run` and `create` make of their command lines.
@Suite struct ContainerArgumentsTests {
    private func request(_ words: String...) throws -> JSONValue {
        let arguments = try ArgumentParser.parse(words, for: ContainerRun.syntax)
        return try ContainerArguments.request(arguments, image: arguments.positionals[0])
    }

    @Test func variableFilesMayComeFromWindows() throws {
        let path = FileManager.default.temporaryDirectory.path + "/\(UUID().uuidString).env"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try Data("\u{FEFF}A=1\r\n  # no variable\r\n\r\n\tB=\u{301}\r\nC=a\u{2028}b".utf8).write(
            to: URL(filePath: path))
        let variables = try ContainerArguments.environment(files: [path], ["D==\u{E33}"])
        #expect(
            variables.map { Array($0.utf8) }
                == ["A=1", "B=\u{301}", "C=a\u{2028}b", "D==\u{E33}"].map { Array($0.utf8) })
        try Data("# note\rA=1\rB=2\r".utf8).write(to: URL(filePath: path))
        #expect(try ContainerArguments.environment(files: [path], []) == ["A=1", "B=2"])
        try Data([0xFF, 0xFE, 65, 0]).write(to: URL(filePath: path))
        #expect(throws: Failure.self) { try ContainerArguments.environment(files: [path], []) }
        #expect(throws: Failure.self) { try ContainerArguments.environment(files: [], ["=1"]) }
    }

    @Test func theCommandFollowsTheImage() throws {
        let request = try request("-it", "--rm", "-eA=1", "-e", "B=2=3", "web:1", "ls", "-l", "--rm=false")
        #expect(request["Image"] == .string("web:1"))
        #expect(request["Cmd"] == .list(["ls", "-l", "--rm=false"]))
        #expect(request["Env"] == .list(["A=1", "B=2=3"]))
        #expect(request["Tty"] == .bool(true) && request["OpenStdin"] == .bool(true))
        #expect(request["HostConfig"]?["AutoRemove"] == .bool(true))
        #expect(try self.request("web:1", "--", "ls")["Cmd"] == .list(["ls"]))
        #expect(try self.request("web:1")["Cmd"] == nil)
    }

    @Test func limitsHaveDockersUnits() throws {
        let host = try request(
            "-m", "512m", "--memory-swap=-1", "--cpus", "1.5", "--pids-limit", "-1", "--ulimit", "nofile=1024:4096",
            "--restart", "on-failure:3", "--device", "/dev/fuse", "--device", "/dev/a:/dev/b:r", "--health-cmd", "true",
            "x")["HostConfig"]
        #expect(host?["Memory"] == .integer(512 << 20) && host?["MemorySwap"] == .integer(-1))
        #expect(host?["NanoCpus"] == .integer(1_500_000_000) && host?["PidsLimit"] == .integer(-1))
        #expect(
            host?["Ulimits"]
                == .array([.object(["Name": .string("nofile"), "Soft": .integer(1024), "Hard": .integer(4096)])]))
        #expect(
            host?["RestartPolicy"]
                == .object(["Name": .string("on-failure"), "MaximumRetryCount": .integer(3)]))
        #expect(host?["Devices"]?.array?.map { $0["PathInContainer"]?.text } == ["/dev/fuse", "/dev/b"])
    }

    @Test func devicesOfVendorsAreRequests() throws {
        let host = try request(
            "--device", "/dev/fuse", "--device", "vendor.com/class=a:0", "--device", "nvidia.com/gpu=0", "--gpus",
            "all", "x")["HostConfig"]
        #expect(host?["Devices"]?.array?.count == 1)
        let requests = host?["DeviceRequests"]?.array
        #expect(requests?.first?["Count"] == .integer(-1))
        #expect(requests?.last?["Driver"] == .string("cdi"))
        #expect(requests?.last?["DeviceIDs"] == .list(["vendor.com/class=a:0", "nvidia.com/gpu=0"]))
    }

    @Test(
        arguments: [
            ("2", 2, nil), ("all", -1, nil), ("count=3,driver=nvidia", 3, nil), ("driver=nvidia", 1, nil),
            ("device=0,GPU-1", nil, ["0", "GPU-1"]), ("\"device=0,1\",capabilities=video", nil, ["0", "1"]),
            ("device=nvidia.com/gpu=0,nvidia.com/gpu=1", nil, ["nvidia.com/gpu=0", "nvidia.com/gpu=1"]),
        ] as [(String, Int?, [String]?)])
    func gpusAreWrittenAsForDocker(text: String, count: Int?, devices: [String]?) throws {
        let request = try GPUArgument.parse(text)
        #expect(request.count == count && request.deviceIDs == devices)
        #expect(request.capabilities?.first?.first == "gpu")
        try request.check()
    }

    @Test(arguments: ["", "some", "-2", "1,2", "device=0,count=1", "speed=1", "count="])
    func otherGPUsAreRefused(text: String) {
        #expect(throws: UsageError.self) { try GPUArgument.parse(text) }
    }

    @Test func mountsAreOfThreeKinds() throws {
        let request = try request(
            "-v", "/a:/b:ro", "-v", "data:/data", "-v", "/anonymous", "--tmpfs", "/t:size=1m", "--mount",
            "type=volume,src=v,dst=/v,volume-opt=type=nfs,readonly", "x")
        #expect(request["HostConfig"]?["Binds"] == .list(["/a:/b:ro", "data:/data"]))
        #expect(request["Volumes"] == .object(["/anonymous": .object([:])]))
        #expect(request["HostConfig"]?["Tmpfs"] == .map(["/t": "size=1m"]))
        let mount = request["HostConfig"]?["Mounts"]?.array?.first
        #expect(mount?["Source"] == .string("v") && mount?["ReadOnly"] == .bool(true))
        #expect(mount?["VolumeOptions"]?["DriverConfig"]?["Options"] == .map(["type": "nfs"]))
    }

    @Test func theFirstNetworkIsTheContainersMode() throws {
        let request = try request("--network", "app", "--network-alias", "db", "--ip", "10.0.0.5", "x")
        #expect(request["HostConfig"]?["NetworkMode"] == .string("app"))
        let endpoint = request["NetworkingConfig"]?["EndpointsConfig"]?["app"]
        #expect(endpoint?["Aliases"] == .list(["db"]))
        #expect(endpoint?["IPAMConfig"]?["IPv4Address"] == .string("10.0.0.5"))
        #expect(try self.request("x")["NetworkingConfig"] == nil)
    }

    @Test(arguments: [
        ("8080:80", "80/tcp", "", "8080"), ("127.0.0.1:8080:80", "80/tcp", "127.0.0.1", "8080"),
        ("127.0.0.1::80", "80/tcp", "127.0.0.1", ""), ("80", "80/tcp", "", ""), ("53:53/udp", "53/udp", "", "53"),
        ("[::1]:8080:80", "80/tcp", "::1", "8080"), ("8000-8010:80", "80/tcp", "", "8000-8010"),
        ("8000-8001:80-81", "81/tcp", "", "8001"),
    ]) func portsAreWrittenAsForDocker(text: String, key: String, address: String, port: String) throws {
        var ports = PublishedPorts()
        try ports.publish(text)
        #expect(ports.exposed[key] == .object([:]))
        #expect(ports.bindings[key] == [.map(["HostIp": address, "HostPort": port])])
    }

    @Test(arguments: [
        "", "x", "0:80", "1:2:3:4", "80/icmp", "[::1", "[::1]", "8000-8001:80-82", "99999", "2-1", "-", ":", "é:80",
    ]) func otherPortsAreRefused(text: String) {
        var ports = PublishedPorts()
        #expect(throws: UsageError.self) { try ports.publish(text) }
    }

    @Test(arguments: [
        ["--ulimit", "nofile", "x"], ["--restart", "sometimes", "x"], ["--mount", "type=x,dst=/a", "x"],
        ["--mount", "type=bind", "x"], ["--network", "alias=x", "x"], ["--memory", "lots", "x"], [], ["--nosuch", "x"],
        ["--no-healthcheck", "--health-cmd", "true", "x"],
    ]) func mistakesAreNamed(words: [String]) {
        #expect(throws: UsageError.self) {
            let arguments = try ArgumentParser.parse(words, for: ContainerRun.syntax)
            _ = try ContainerArguments.request(arguments, image: arguments.positionals[0])
        }
    }
}
