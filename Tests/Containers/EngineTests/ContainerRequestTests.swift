import HTTP
import Platform
import Testing

@testable import Engine

/// Containers that clients ask for, as values.
struct ContainerRequestTests {
    private func specification(_ fields: String) throws -> ContainerSpecification {
        try RequestJSON.decode(ContainerRequest.self, from: Array("{\"Image\":\"web:1\",\(fields)}".utf8))
            .specification(id: "c1", name: "c")
    }

    /// In the words of Docker 20.10 where it has them.
    @Test(arguments: [
        (#""WorkingDir":"srv""#, "the working directory 'srv' is invalid, it needs to be an absolute path"),
        (#""Entrypoint":[""]"#, "No command specified"),
        (#""Hostname":"a","HostConfig":{"UTSMode":"host"}"#, "hostname and the UTS mode"),
        (#""Hostname":"a","HostConfig":{"NetworkMode":"container:db"}"#, "hostname and the network mode"),
        (
            #""HostConfig":{"NetworkMode":"container:db","PortBindings":{"80/tcp":[{"HostPort":"80"}]}}"#,
            "port publishing and the container type network mode"
        ),
        (#""HostConfig":{"NetworkMode":"container:db","Dns":["1.1.1.1"]}"#, "dns and the network mode"),
        (#""HostConfig":{"NetworkMode":"container:db","ExtraHosts":["a:1.1.1.1"]}"#, "custom host-to-IP mapping"),
        (#""HostConfig":{"CgroupParent":".."}"#, "invalid cgroup parent '..'"),
    ])
    func whatCannotBeIsRefused(fields: String, reason: String) throws {
        let error = #expect(throws: EngineError.self) {
            let specification = try specification(fields)
            try specification.check()
        }
        #expect(error?.code == .invalid && error?.message.contains(reason) == true, "\(error?.message ?? "")")
    }

    @Test func emptyEntrypointRunsTheCommandAlone() throws {
        let given = try specification(#""Entrypoint":[""],"Cmd":["a","b"]"#)
        #expect(try RuntimeConfigurationBuilder.arguments(given, nil) == ["a", "b"])
    }

    /// "-p 8080:80 -p 8080:80", with which an earlier version started containers.
    @Test func theSamePortPublishedTwiceIsOne() throws {
        let bindings = #"{"80/tcp":[{"HostPort":"8080"},{"HostIp":"0.0.0.0","HostPort":"8080"},{},{}]}"#
        let given = try specification(#""HostConfig":{"PortBindings":\#(bindings)}"#)
        let options = try #require(given.standalone?.network)
        #expect(try options.portRequests(exposed: [], defaultAddress: .any).count == 3)
    }
}
