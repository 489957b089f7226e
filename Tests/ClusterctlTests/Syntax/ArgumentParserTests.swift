import Testing

@testable import clusterctl

@Suite struct ArgumentParserTests {
    private static let syntax = Syntax(
        path: ["thing", "do"], summary: "Do it",
        positionals: [.init("NAME", "which"), .init("REST", "others", .any)],
        options: [
            .required("image", short: "i", "IMAGE", "what"), .repeated("env", short: "e", "KEY=VALUE", "with"),
            .value("count", "N", "how many"), .flag("force", short: "f", "really"), .flag("all", short: "a", "all"),
        ], trailing: "COMMAND ARG...")

    private func parse(_ line: String) throws(UsageError) -> Arguments {
        try ArgumentParser.parse(line.split(separator: " ").map(String.init), for: Self.syntax)
    }

    @Test func splitsOptionsArgumentsAndTrailingCommand() throws {
        let arguments = try parse(
            "web --image=a:1 -e A=1 --env B=2=3 other -fa --host tcp://10.0.0.1:1 -- sh -c --image x")
        #expect(arguments.positionals == ["web", "other"])
        #expect(arguments.value("image") == "a:1")
        #expect(arguments.values("env") == ["A=1", "B=2=3"])
        #expect(arguments.flag("force") && arguments.flag("all"))
        #expect(arguments.value("host") == "tcp://10.0.0.1:1")
        #expect(arguments.trailing == ["sh", "-c", "--image", "x"])
    }

    @Test func flagsCanBeSetToFalse() throws {
        #expect(try !parse("web -i x --force --force=false").flag("force"))
        #expect(try parse("web -i x --force=true").flag("force"))
    }

    @Test func aLoneDashIsAnArgument() throws {
        #expect(try parse("- -i x").positionals == ["-"])
    }

    @Test(arguments: [
        ("web", "missing required option --image IMAGE"), ("-i x", "missing argument NAME"),
        ("", "missing argument NAME"),
        ("web -i", "-i needs a value: -i IMAGE"),
        ("web -i x --imge y", "Did you mean --image?"), ("web -i x --force=maybe", "--force does not take a value"),
        ("web -i x -z", "unknown option -z"),
        ("web -i x --image y", "can only be used once"), ("web -if x", "-i needs a value"),
    ])
    func wrongCommandLinesNameTheMistakeAndTheHelp(_ line: String, _ message: String) {
        let error = #expect(throws: UsageError.self) { try parse(line) }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
        #expect(error?.description.contains("clusterctl thing do --help") == true)
    }

    @Test func surplusArgumentsAreRejected() {
        let syntax = Syntax(path: ["a"], summary: "", positionals: [.init("X", "")], trailing: "COMMAND")
        let error = #expect(throws: UsageError.self) { try ArgumentParser.parse(["x", "y"], for: syntax) }
        #expect(error?.message == "unexpected argument 'y'. Put the command after '--'")
        let closed = Syntax(path: ["a"], summary: "")
        #expect(throws: UsageError.self) { try ArgumentParser.parse(["--", "y"], for: closed) }
    }

    /// A value may look like an option: `kv put k -- -1`.
    @Test func wordsAfterTwoDashesAreArguments() throws {
        let syntax = Syntax(
            path: ["a"], summary: "", positionals: [.init("X", ""), .init("Y", "", .optional)],
            options: [.flag("force", short: "f", "")])
        let arguments = try ArgumentParser.parse(["-f", "x", "--", "--force"], for: syntax)
        #expect(arguments.positionals == ["x", "--force"] && arguments.flag("force"))
        #expect(try ArgumentParser.parse(["--", "-f"], for: syntax).positionals == ["-f"])
        #expect(try !ArgumentParser.parse(["x", "--"], for: syntax).flag("force"))
        #expect(throws: UsageError.self) { try ArgumentParser.parse(["x", "y", "--", "z"], for: syntax) }
    }

    @Test func helpWorksWithoutRequiredArguments() throws {
        #expect(try parse("--help").flag("help"))
        #expect(try parse("-h").flag("help"))
    }

    @Test func invalidValuesNameTheOptionAndTheRule() throws {
        var arguments = Arguments(path: ["x"])
        arguments.values = [
            "replicas": ["11"], "timeout": ["1 m"], "memory": ["lots"], "cpus": ["-1"], "pull": ["sometimes"],
            "label": ["=x"],
        ]
        #expect(throws: UsageError("--replicas must be a whole number from 0 to 10, not '11'", path: ["x"])) {
            try arguments.integer("replicas", in: 0...10)
        }
        #expect(throws: UsageError.self) { try arguments.nanoseconds("timeout") }
        #expect(throws: UsageError.self) { try arguments.bytes("memory") }
        #expect(throws: UsageError.self) { try arguments.nanoCPUs("cpus") }
        #expect(throws: UsageError.self) { try arguments.choice("pull", of: ["always", "never"]) }
        #expect(throws: UsageError.self) { try arguments.pairs("label") }
        #expect(try arguments.integer("tail", in: 0...1) == nil)
    }
}
