import Platform
import TestSupport
import Testing

@testable import clusterctl

@Suite(.timeLimit(.minutes(15))) struct KeyValueExportTests {
    /// Byte for byte what `consul kv export` prints.
    @Test func exportHasTheFormatOfConsul() async throws {
        let daemon = try KeyValueDaemon()
        #expect(await daemon.run("kv", "export").output == "[]\n")
        _ = await daemon.run("kv", "put", "shop/a", "blue")
        _ = await daemon.run("kv", "put", "shop/b\"", "", "--flags", "16208471049270480352")
        _ = await daemon.run("kv", "put", "other", "x")
        let exported = await daemon.run("kv", "export", "/shop")
        let expected = """
            [
            \t{
            \t\t"key": "shop/a",
            \t\t"flags": 0,
            \t\t"value": "Ymx1ZQ=="
            \t},
            \t{
            \t\t"key": "shop/b\\"",
            \t\t"flags": 16208471049270480352,
            \t\t"value": ""
            \t}
            ]

            """
        #expect(exported.output == expected, "\(exported)")
    }

    @Test func importedKeysAreThoseThatWereExported() async throws {
        let daemon = try KeyValueDaemon()
        let directory = try TemporaryDirectory()
        // More than one transaction takes, by number and by size.
        let keys = (1...300).map { #"{"key":"k/\#($0)","flags":\#($0),"value":"MQ=="}"# }
        let large = String(repeating: "QUFB", count: 100_000)
        let big = (1...4).map { #"{"key":"large/\#($0)","flags":0,"value":"\#(large)"}"# }
        try Files.write(directory.file("a"), Array("\u{feff}[\(keys.joined(separator: ",\n"))]".utf8))
        try Files.write(directory.file("b"), Array("[\(big.joined(separator: ","))]".utf8))
        #expect(await daemon.run("kv", "import", directory.file("a")).output == "300 keys imported\n")
        let copied = await daemon.run("kv", "import", directory.file("b"), "--prefix", "copy/")
        #expect(copied.output == "4 keys imported\n", "\(copied)")
        #expect(await daemon.run("kv", "get", "copy/large/4").output.utf8.count == 300_001)
        let exported = await daemon.run("kv", "export")
        try Files.write(directory.file("c"), Array(exported.output.utf8))
        let other = try KeyValueDaemon()
        #expect(await other.run("kv", "import", directory.file("c")).output == "304 keys imported\n")
        #expect(await other.run("kv", "export").output == exported.output)
    }

    @Test(
        arguments: [
            ("[\n{\"key\":\"a\",\"value\":\"MQ==\"},\n{\"key\":\"b\",\"value\":\"?\"}]", "line 3: field 'value' of b"),
            (
                "[\n{\"key\":\"a\",\"value\":\"MQ==\"},\n{\"value\":\"\"}]",
                "line 3: invalid JSON: member 'key' is missing"
            ),
            ("[{\"key\":\"a\",\"value\":\"MQ==\"},\n7]", "line 2:"),
            ("[{\"key\":\"a\"},\n{\"key\":\"\"}]", "line 2: the key"),
            ("[{\"key\":\"a\",\"value\":\"MQ==\"}", "line 1: the array has no end"),
            ("key=value", "line 1: a JSON array"),
            ("[{\"key\":\"a\"},\n{\"key\":\"b\",\"flags\":-1}]", "line 2:"),
            ("[{\"key\":\"a\"},\n{\"key\":\"\(String(repeating: "k", count: 4097))\"}]", "line 2: the key"),
        ] as [(String, String)])
    func damagedFileSetsNothingAndNamesTheLine(_ text: String, _ message: String) async throws {
        let daemon = try KeyValueDaemon()
        let directory = try TemporaryDirectory()
        try Files.write(directory.file("a"), Array(text.utf8))
        let refused = await daemon.run("kv", "import", directory.file("a"))
        #expect(refused.status == 1 && refused.error.contains(message), "\(refused)")
        #expect(await daemon.run("kv", "ls", "-q").output.isEmpty)
    }

    /// What only the cluster knows is told with its line as well.
    @Test func keyThatTheClusterRefusesIsNamed() async throws {
        let daemon = try KeyValueDaemon()
        let directory = try TemporaryDirectory()
        try Files.write(directory.file("a"), Array(#"[{"key":"a"},{"key":"b/../c"}]"#.utf8))
        let refused = await daemon.run("kv", "import", directory.file("a"))
        #expect(refused.status == 1 && refused.error.contains("'b/../c' must not contain '..'"), "\(refused)")
        #expect(await daemon.run("kv", "import", directory.file("none")).status == 1)
    }
}
