import Testing

@testable import DockerAPI

struct LogSettingsTests {
    @Test("a driver without options has its defaults")
    func defaults() throws {
        #expect(try LogSettings(driver: nil, options: [:]) == .standard)
        #expect(try LogSettings(driver: "", options: ["max-size": "5k"]).limits.bytesPerFile == 5_000)
        #expect(try LogSettings(driver: "local", options: [:]).limits == LogLimits(bytesPerFile: 20_000_000, files: 5))
        let syslog = try LogSettings(driver: "syslog", options: ["syslog-facility": "local3", "cache-max-file": "2"])
        #expect(syslog.limits.files == 2)
        #expect(syslog.driver.forwards)
        // Common in Compose files.
        let kept = [
            "max-size": "1m", "compress": "true", "mode": "non-blocking", "labels-regex": "^a{3}",
            "env-regex": "^B{2,9}[C]{1,}",
        ]
        #expect(try LogSettings(driver: "json-file", options: kept).limits.bytesPerFile == 1_000_000)
    }

    @Test(
        "an option that the driver does not have is refused by name",
        arguments: [
            ("syslog", "max-size", "1m"), ("none", "max-size", "1m"), ("gelf", "syslog-address", "x"),
            ("json-file", "syslog-address", "x"), ("splunk", "a", "b"), ("json-file", "compress", "maybe"),
            ("gelf", "env-regex", "((a{1,99}){2,}){9}"), ("json-file", "labels-regex", "a{1001}"),
        ])
    func refusals(driver: String, option: String, value: String) {
        let refusal = #expect(throws: LogLimits.Refusal.self) {
            try LogSettings(driver: driver, options: [option: value])
        }
        #expect(refusal?.description.contains(driver == "splunk" ? driver : option) == true)
    }

    @Test func anInvalidExpressionIsAcceptedAndSelectsNothing() throws {
        #expect(
            try LogSettings(driver: "gelf", options: ["gelf-address": "udp://a:1", "env-regex": "("]).driver == .gelf)
        #expect(LogSettings.expression("(") == nil && LogSettings.expression("") == nil)
    }

    @Test func aLongExpressionMayHaveTheMostRepetitions() {
        #expect(LogSettings.expression(#"^([a-z]+\.[a-z]+-?){1,1000}$"#)?.matches("com.example") == true)
    }
}
