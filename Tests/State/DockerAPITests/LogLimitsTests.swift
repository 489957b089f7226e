import DockerAPI
import Testing

@Suite struct LogLimitsTests {
    @Test("the options of json-file are read as Docker reads them")
    func options() throws {
        #expect(try LogLimits(options: [:]) == LogLimits(bytesPerFile: 10_000_000, files: 3))
        #expect(try LogLimits(options: ["max-size": "1k"]) == LogLimits(bytesPerFile: 1000, files: 3))
        #expect(try LogLimits(options: ["max-file": "1"]) == LogLimits(bytesPerFile: 10_000_000, files: 1))
        for (text, bytes) in [
            ("512", 512), ("10m", 10_000_000), ("10MB", 10_000_000), ("1.5 g", 1_500_000_000), ("2KiB", 2000),
        ] {
            #expect(try LogLimits(options: ["max-size": text]).bytesPerFile == Int64(bytes))
        }
        let limits = LogLimits(bytesPerFile: 123, files: 7)
        #expect(try LogLimits(options: limits.options) == limits)
    }

    @Test(
        "options that make no sense are refused, others by their name",
        arguments: [
            ("max-size", "0"), ("max-size", "-1"), ("max-size", ""), ("max-size", "10x"), ("max-size", "1e9"),
            ("max-size", "9999999999999999999p"), ("max-size", "."), ("max-file", "0"), ("max-file", "101"),
            ("max-file", "three"), ("max-file", ""),
        ])
    func refusals(name: String, value: String) {
        let error = #expect(throws: LogLimits.Refusal.self) { try LogLimits(options: [name: value]) }
        #expect(error?.description.contains(name) == true)
        #expect(throws: LogLimits.Refusal.unsupported("tag")) { try LogLimits(options: ["tag": "x"]) }
    }
}
