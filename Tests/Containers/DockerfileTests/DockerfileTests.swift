import DockerAPI
import Foundation
import TestSupport
import Testing

@testable import Dockerfile

/// Files that others wrote, where they are on this machine.
private enum Examples {
    static let folder = Project.root + "/../shared/dockerfiles"
    static let names = (try? FileManager.default.contentsOfDirectory(atPath: folder).sorted()) ?? []
}

struct DockerfileTests {
    private func parse(_ text: String) throws -> Dockerfile { try Dockerfile(Array(text.utf8)) }

    /// The instructions of the only stage.
    private func lines(_ text: String) throws -> [DockerfileInstruction] {
        try parse("FROM a\n" + text).stages[0].lines.map(\.instruction)
    }

    private func shell(_ text: String) -> DockerfileInstruction.CommandText { .init(words: [text], isForShell: true) }
    private func words(_ words: String...) -> DockerfileInstruction.CommandText {
        .init(words: words, isForShell: false)
    }

    @Test("continuation lines, comments and empty lines within, carriage returns and a byte-order mark")
    func continuation() throws {
        let text = "\u{FEFF}FROM a\r\n\r\n  # note\r\nRUN one \\\r\n # not part\r\n\r\n  two \\  \r\n  three\r\nCMD x"
        let stage = try parse(text).stages[0]
        #expect(stage.lines.map(\.number) == [4, 9])
        #expect(stage.lines[0].instruction == .run(RunInstruction(command: shell("one   two   three"))))
        // An escaped backslash does not go on.
        #expect(try lines("RUN a\\\\\nCMD b").count == 2)
    }

    @Test("a file in another encoding is refused with its line")
    func encodings() throws {
        let wide = #expect(throws: DockerfileError.self) {
            try Dockerfile([0xFF, 0xFE] + "FROM a".utf8.flatMap { [$0, 0] })
        }
        #expect(wide?.description == "Dockerfile:1: the text is UTF-16 or binary. Save the file as UTF-8")
        let latin = #expect(throws: DockerfileError.self) { try Dockerfile(Array("FROM a\nENV A=".utf8) + [0xE9]) }
        #expect(latin?.description == "Dockerfile:2: the line is not UTF-8. Save the file as UTF-8")
    }

    @Test("parser directives count at the top only; the escape character is a choice")
    func directives() throws {
        let file = try parse("# syntax=docker/dockerfile:1\n# escape=`\nFROM a\nRUN dir C:\\ `\n  more\n")
        #expect(file.stages[0].lines[0].instruction == .run(RunInstruction(command: shell("dir C:\\   more"))))
        #expect(try parse("# a comment\n# escape=`\nFROM a\nRUN a\\\nb").stages[0].lines.count == 1)
        #expect(
            throws: DockerfileError(
                file: "Dockerfile", line: 1, message: "invalid escape character 'x': it must be ` or \\")
        ) {
            try parse("#escape=x\nFROM a")
        }
        #expect(throws: DockerfileError.self) { try parse("#escape=`\n#escape=`\nFROM a") }
    }

    @Test("here-documents: tabs, quotes, several at once, and in COPY")
    func hereDocuments() throws {
        let run = try lines("RUN <<EOF cat <<-'END' >/x\n# kept\nb $x\nEOF\n\tc\n\tEND\nCMD x")
        #expect(run.count == 2)
        guard case .run(let instruction) = run[0] else { throw DockerfileError(file: "", line: 0, message: "no RUN") }
        #expect(
            instruction.documents == [
                .init(name: "EOF", content: "# kept\nb $x\n", isExpanded: true),
                .init(name: "END", content: "c\n", isExpanded: false),
            ])
        guard case .copy(let copy) = try lines("COPY a <<f.txt b /to/\nhi\nf.txt")[0] else {
            Issue.record("expected .copy")
            return
        }
        #expect(copy.sources == ["a", "b"] && copy.documents.map(\.name) == ["f.txt"] && copy.target == "/to/")
        let error = #expect(throws: DockerfileError.self) { try lines("RUN x\nRUN <<EOF\na\n") }
        #expect(error?.description == "Dockerfile:3: the here-document <<EOF is not terminated")
        #expect(try lines("RUN echo $(( 1 << 2 ))\nCMD x").count == 2)
    }

    @Test("commands: JSON is a list of words, everything else is for the shell")
    func commands() throws {
        #expect(try lines(#"CMD ["a", "b c"]"#) == [.command(words("a", "b c"))])
        #expect(try lines(#"ENTRYPOINT exec "$0""#) == [.entrypoint(shell(#"exec "$0""#))])
        #expect(try lines("CMD [ -f x ]") == [.command(shell("[ -f x ]"))])
        #expect(try lines("CMD []") == [.command(words())])
        #expect(throws: DockerfileError.self) { try lines("CMD [1]") }
        #expect(try lines(#"SHELL ["/bin/bash", "-c"]"#) == [.shell(["/bin/bash", "-c"])])
        #expect(throws: DockerfileError.self) { try lines("SHELL bash") }
        #expect(try lines("VOLUME /a /b\nVOLUME [\"/c\"]") == [.volumes(["/a", "/b"]), .volumes(["/c"])])
    }

    @Test("ENV, LABEL and ARG in both forms")
    func settings() throws {
        #expect(
            try lines(#"ENV A=1 B="two words" C=a\ b"#) == [
                .environment([
                    .init(name: "A", value: "1"), .init(name: "B", value: #""two words""#),
                    .init(name: "C", value: #"a\ b"#),
                ])
            ])
        #expect(try lines("ENV A b  c=d") == [.environment([.init(name: "A", value: "b  c=d")])])
        #expect(try lines("ARG a b=2") == [.arguments([.init(name: "a"), .init(name: "b", value: "2")])])
        for bad in ["ENV A", "ENV =x", "LABEL a=b c", "ARG =x"] {
            #expect(throws: DockerfileError.self, "\(bad)") { try lines(bad) }
        }
    }

    @Test("flags of COPY, RUN and HEALTHCHECK")
    func flags() throws {
        guard
            case .copy(let copy) = try lines(
                #"COPY --from=build --chown=1:2 --chmod=755 --link ["a b", "/x"]"#)[0]
        else { return }
        #expect(copy.from == "build" && copy.owner == "1:2" && copy.mode == "755" && copy.isLinked)
        #expect(copy.sources == ["a b"] && copy.target == "/x")
        let text =
            "RUN --mount=type=cache,target=/c,sharing=locked --mount=type=secret,id=k,mode=0400 --network=none make"
        guard case .run(let run) = try lines(text)[0] else {
            Issue.record("expected .run")
            return
        }
        #expect(run.mounts == ["type=cache,target=/c,sharing=locked", "type=secret,id=k,mode=0400"])
        #expect(run.network == "none")
        #expect(run.command == shell("make"))
        #expect(
            try lines("HEALTHCHECK --interval=1m30s --retries=2 CMD curl x") == [
                .healthCheck(HealthCheck(test: ["CMD-SHELL", "curl x"], interval: 90_000_000_000, retries: 2))
            ])
        #expect(try lines("HEALTHCHECK NONE") == [.healthCheck(.none)])
        for bad in [
            "COPY --nope a b", "COPY --link=x a b", "COPY a",
            "HEALTHCHECK --interval=soon CMD a", "HEALTHCHECK x", "RUN",
        ] { #expect(throws: DockerfileError.self, "\(bad)") { try lines(bad) } }
    }

    @Test("stages and their names; errors name file and line")
    func stages() throws {
        let file = try parse(
            "ARG v=1\nFROM --platform=linux/amd64 go:$v AS Build\nRUN x\nFROM scratch\nCOPY --from=build /a /")
        #expect(file.arguments.count == 1 && file.stages.count == 2)
        #expect(file.stages[0].base == .init(image: "go:$v", name: "build", platform: "linux/amd64"))
        #expect(file.stage(named: "BUILD") == 0 && file.stage(named: "1") == 1 && file.stage(named: "2") == nil)
        let cases = [
            ("RUN x", "Dockerfile:1: no build stage in current context: the first instruction must be FROM"),
            ("FROM a\n\nFOO x", "Dockerfile:3: unknown instruction: FOO"),
            ("", "Dockerfile:1: the file has no instructions"),
            ("FROM a AS x\nFROM b AS x", "Dockerfile:2: duplicate name x"),
            ("FROM a b", "Dockerfile:1: FROM requires either one argument, or three: FROM <source> [AS <name>]"),
            ("FROM a\nONBUILD FROM b", "Dockerfile:2: FROM isn't allowed as an ONBUILD trigger"),
        ]
        for (text, message) in cases {
            let error = #expect(throws: DockerfileError.self) { try parse(text) }
            #expect(error?.description == message)
        }
    }

    @Test("damaged input ends in an error or a file, and quickly")
    func damage() throws {
        let pieces = [
            "FROM a\n", "RUN ", "COPY ", "<<EOF", "EOF\n", "\\\n", "\"", "'", "--mount=", "type=cache,", "[", "]", ",",
            "=",
            "\n", "#", "\u{0}", "é", "ONBUILD ", "ENV ", "${", "}", "$a", "--", " ", "\t",
        ]
        var random = Seeded(1)
        var accepted = 0
        for _ in 0..<3_000 {
            let text = "FROM a\n" + (0..<20).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
            var bytes = Array(text.utf8)
            bytes[Int.random(in: 0..<bytes.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
            if (try? Dockerfile(bytes)) != nil { accepted += 1 }
        }
        #expect(accepted > 0)
        #expect(throws: DockerfileError.self) { try Dockerfile([UInt8](repeating: 10, count: 3 << 20)) }
        #expect(throws: DockerfileError.self) { try parse("FROM a\n" + String(repeating: "USER a\n", count: 11_000)) }
    }

    @Test("Dockerfiles of well-known projects", .enabled(if: !Examples.names.isEmpty), arguments: Examples.names)
    func example(_ name: String) throws {
        let bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: "\(Examples.folder)/\(name)")))
        let file = try Dockerfile(bytes, file: name)
        // As many stages as there are lines that begin with FROM.
        let text = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        #expect(file.stages.count == text.count { $0.uppercased().hasPrefix("FROM ") })
    }
}
