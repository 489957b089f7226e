import Model
import Testing

struct TaskChecksTests {
    @Test(arguments: [
        ("http:8008/primary?lag=1", TaskCheck.Probe.http(port: 8008, path: "/primary?lag=1")),
        ("http:80", .http(port: 80, path: "/")), ("tcp:5432", .tcp(port: 5432)),
        ("cmd:[ -e /up ]", .command(arguments: ["/bin/sh", "-c", "[ -e /up ]"])),
        (#"cmd:["/app", "ready"]"#, .command(arguments: ["/app", "ready"])),
    ])
    func eachFormIsRead(text: String, probe: TaskCheck.Probe) throws {
        let checks = try TaskChecks(labels: ["martlet.ready": text, "martlet.ready.retries": "5"])
        #expect(checks?.readiness?.probe == probe)
        #expect(checks?.readiness?.retries == 5)
        #expect(checks?.leader == nil)
    }

    @Test(arguments: [
        ["martlet.ready": "true"], ["martlet.ready": "tcp:0"], ["martlet.ready": "tcp:65536"],
        ["martlet.ready": "http:80/a b"], ["martlet.ready": "http:80/\r\nHost: other"], ["martlet.ready": "cmd: "],
        ["martlet.ready": "cmd:[]"], ["martlet.ready.interval": "1s"], ["martlet.leader.handover": "true"],
        ["martlet.leader": "tcp:1", "martlet.leader.intervall": "1s"],
        ["martlet.leader": "tcp:1", "martlet.leader.timeout": "0s"],
        ["martlet.leader": "tcp:1", "martlet.leader.retries": "0"],
    ])
    func invalidLabelsAreRefused(labels: [String: String]) {
        #expect(throws: TaskChecks.Mistake.self) { try TaskChecks(labels: labels) }
    }

    @Test func otherLabelsAskForNoCheck() throws {
        #expect(try TaskChecks(labels: ["martlet.readyness": "x"]) == nil)
    }
}
