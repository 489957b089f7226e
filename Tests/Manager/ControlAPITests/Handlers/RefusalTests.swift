import HTTP
import Model
import Platform
import Store
import Testing

@testable import ManagerTestSupport

/// What clients send that cannot be, or is not supported: an answer that says so, and a server that goes on.
@Suite(.timeLimit(.minutes(15))) struct RefusalTests {
    /// Fields of the container, the task or the service that no agent heeds.
    static let unsupported: [(String, String)] = [
        (#","Privileges":{"CredentialSpec":{"File":"x"}}"#, "Privileges.CredentialSpec.File"),
        (#","Isolation":"hyperv""#, "Isolation"),
    ]

    @Test(arguments: [
        (#","Mode":{"ReplicatedJob":{"MaxConcurrent":0}}"#, "MaxConcurrent"),
        (#","Mode":{"ReplicatedJob":{"TotalCompletions":100001}}"#, "TotalCompletions"),
        (#","Mode":{"GlobalJob":{},"Global":{}}"#, "either replicated mode or global mode"),
    ]) func jobsThatCannotBe(more: String, reason: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("job", more: more))
            #expect(answer.status == 400 && answer.text.contains(reason), "\(answer.text)")
        }
    }

    @Test(arguments: unsupported) func unsupportedContainerFieldIsNamed(field: String, path: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", container: field))
            #expect(answer.status == 501 && answer.text.contains(path), "\(answer.text)")
            #expect(api.cluster.snapshot.count(Service.self) == 0)
        }
    }

    static let unsupportedTasks: [(String, String)] = [
        (#","PluginSpec":{"Name":"p"}"#, "TaskTemplate.PluginSpec.Name"),
        (#","LogDriver":{"Name":"json-file","Options":{"max-size":"1m","max-age":"1"}}"#, "max-age"),
        (#","Runtime":"plugin""#, "plugin"),
        (#","NetworkAttachmentSpec":{"ContainerID":"x"}"#, "NetworkAttachmentSpec"),
    ]

    @Test(arguments: unsupportedTasks) func unsupportedTaskFieldIsNamed(field: String, path: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", task: field))
            #expect(answer.status == 501 && answer.text.contains(path), "\(answer.text)")
        }
    }

    /// A line break would add lines of its own to the container's /etc/hosts or /etc/resolv.conf.
    @Test(arguments: [
        (#""Hostname":"a\nb""#, "invalid hostname 'a b'"), (#""Hostname":"{{.Service.Name}}\r""#, "invalid hostname"),
        (#""Hosts":["10.0.0.1 db\n10.0.0.2 api"]"#, "invalid host entry"),
        (#""DNSConfig":{"Search":["a\nnameserver 192.0.2.1"]}"#, "invalid DNS search domain"),
        (#""DNSConfig":{"Options":["ndots:1\u000b"]}"#, "invalid DNS option"),
    ]) func namesAreOneLineEach(field: String, words: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", container: "," + field))
            #expect(answer.status == 400 && answer.text.contains(words), "\(answer.text)")
            #expect(api.cluster.snapshot.count(Service.self) == 0)
        }
    }

    /// Linux starts no program with a longer one.
    @Test(arguments: ["Env", "Command", "Args"]) func tooLongVariableIsRefused(field: String) async throws {
        try await TestAPI.run { api in
            func create(bytes: Int) async throws -> (status: Int, text: String) {
                let text = "A=" + String(repeating: "x", count: bytes - 2)
                let answer = try await api.call(
                    .post, "/services/create", TestAPI.service("web", container: ",\"\(field)\":[\"\(text)\"]"))
                return (answer.status, answer.text)
            }
            let refusal = try await create(bytes: 131_072)
            #expect(refusal.status == 400 && refusal.text.contains("131071 bytes"), "\(refusal.text)")
            #expect(try await create(bytes: 131_071).status == 201)
        }
    }

    /// As the docker command sends them, whatever its user said.
    static let harmless = [
        #","Init":true,"OomScoreAdj":100,"Privileges":{"NoNewPrivileges":true,"Seccomp":{"Mode":"unconfined"}}"#,
        #","HostConfig":{"Devices":[{"PathOnHost":"/dev/fuse"}],"ShmSize":1048576,"IpcMode":"host","CpuShares":512}"#,
        #","Isolation":"default","DNSConfig":{},"Init":false,"Sysctls":null"#,
        #","Privileges":{"CredentialSpec":null,"SELinuxContext":null},"Healthcheck":{"Test":["NONE"]}"#,
        #","DNSConfig":{"Search":["a.b"],"Options":["ndots:2"]},"Hosts":["192.0.2.1 a"],"Groups":["100"]"#,
        #","Sysctls":{"net.core.somaxconn":"9"},"Ulimits":[{"Name":"nofile","Soft":9,"Hard":9}]"#,
        #","Mounts":[{"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":9,"Mode":448}}],"StopSignal":"SIGINT""#,
    ]

    @Test(arguments: harmless) func emptyUnsupportedFieldIsAccepted(fields: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", container: fields))
            #expect(answer.status == 201, "\(answer.text)")
        }
    }

    @Test(arguments: [
        (#","CapabilityAdd":["FLY"]"#, "FLY"), (#","Ulimits":[{"Name":"wings","Soft":1,"Hard":1}]"#, "wings"),
        (#","HostConfig":{"OomScoreAdj":2000}"#, "2000"),
        (#","HostConfig":{"StorageOpt":{"size":"1G"}}"#, "StorageOpt"),
        (#","HostConfig":{"PidMode":"container:db"}"#, "container:db"),
        (#","Privileges":{"SELinuxContext":{"User":"u"}}"#, "SELinuxContext.User"),
    ]) func optionsThatNoNodeCanHaveAreRefused(fields: String, name: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", container: fields))
            #expect(answer.status >= 400 && answer.text.contains(name), "\(answer.text)")
        }
    }

    static let invalid: [(String, String)] = [
        ("", ""), ("", "{"), ("", "null"), ("", "[]"), ("", "\"x\""), ("", "{\"Name\":1}"), ("", "{\"Name\":\"web\"}"),
        ("", "\u{1F4A5}"), ("", String(repeating: "[", count: 100_000)),
        ("", String(repeating: "{\"a\":", count: 400) + "1" + String(repeating: "}", count: 400)),
        (
            "",
            TestAPI.service(
                "web", more: ",\"X\":" + String(repeating: "[", count: 60) + String(repeating: "]", count: 60))
        ),
        ("", TestAPI.service("-web")), ("", TestAPI.service("we b")),
        ("", TestAPI.service("wéb")), ("", TestAPI.service(String(repeating: "a", count: 64))),
        ("", #"{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":""}}}"#),
        ("", #"{"Name":"web","TaskTemplate":{}}"#),
        (#","Mode":{"Replicated":{"Replicas":-1}}"#, "m"), (#","Mode":{"Replicated":{"Replicas":1e30}}"#, "m"),
        (#","Mode":{"Replicated":{"Replicas":100001}}"#, "m"), (#","Mode":{"Replicated":{},"Global":{}}"#, "m"),
        (#","UpdateConfig":{"Delay":-1}"#, "m"), (#","UpdateConfig":{"MaxFailureRatio":1.5}"#, "m"),
        (#","UpdateConfig":{"FailureAction":"explode"}"#, "m"), (#","UpdateConfig":{"Order":"sideways"}"#, "m"),
        (#","RollbackConfig":{"Monitor":-9223372036854775808}"#, "m"),
        (#","EndpointSpec":{"Ports":[{"TargetPort":0}]}"#, "m"),
        (#","EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":65536}]}"#, "m"),
        (#","EndpointSpec":{"Ports":[{"TargetPort":80,"PublishedPort":4294967296}]}"#, "m"),
        (#","EndpointSpec":{"Mode":"dnsrr","Ports":[{"TargetPort":80}]}"#, "m"),
        (#","EndpointSpec":{"Mode":"magic"}"#, "m"),
        (#","Networks":[{"Target":"ingress"}]"#, "m"),
        (#","Networks":[{"Target":"nowhere"}]"#, "m"), (#","Networks":[{"Target":""}]"#, "m"),
    ]

    @Test(arguments: invalid) func invalidServiceIsRefused(more: String, body: String) async throws {
        try await TestAPI.run { api in
            let text = body == "m" ? TestAPI.service("web", more: more) : body
            let answer = try await api.call(.post, "/services/create", text)
            #expect((400..<500).contains(answer.status) || answer.status == 501, "\(answer.status) \(answer.text)")
            #expect(answer.member("message")?.isEmpty == false)
            #expect(try await api.get("/services").status == 200)
        }
    }

    static let invalidTasks = [
        #","Placement":{"Constraints":["node.labels.a"]}"#, #","Placement":{"Constraints":["a==b==c"]}"#,
        #","Resources":{"Limits":{"NanoCPUs":1}}"#, #","Resources":{"Limits":{"MemoryBytes":1}}"#,
        #","RestartPolicy":{"Condition":"sometimes"}"#, #","RestartPolicy":{"Delay":-1}"#,
        #","RestartPolicy":{"MaxAttempts":-1}"#, #","RestartPolicy":{"Window":-5}"#,
        #","LogDriver":{"Name":"splunk"}"#, #","LogDriver":{"Name":"syslog","Options":{"max-size":"1m"}}"#,
        #","LogDriver":{"Options":{"max-size":"-1"}}"#, #","LogDriver":{"Options":{"max-file":"0"}}"#,
    ]

    @Test(arguments: invalidTasks) func tasksThatCannotBeAreRefused(field: String) async throws {
        try await TestAPI.run { api in
            let answer = try await api.call(.post, "/services/create", TestAPI.service("web", task: field))
            #expect(answer.status == 400, "\(answer.status) \(answer.text)")
        }
    }

    @Test func moreThanABodyMayBeIsRefused() async throws {
        try await TestAPI.run { api in
            let image = String(repeating: "a", count: HTTPJSON.defaultLimit)
            let answer = try await api.call(
                .post, "/services/create", #"{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"\#(image)"}}}"#)
            #expect(answer.status == 413)
        }
    }
}
