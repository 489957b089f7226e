import Platform
import TestSupport
import Testing

@Suite struct ManualPageTests {
    private static let page = ManualPage(
        name: "tool", section: 1, summary: "do things", version: "1.0",
        blocks: [
            .section("See \"this\""),
            .paragraph("The node's name: 'tool --all' lists the managers' nodes, 'a|b' and <c>."),
            .paragraph(".profile is a file"),
            .code("a \\ b\n  .c 'd'"),
            .entries([.init("--mode on|off", "either 'on|off' or *")], headings: ("Flag", "Meaning")),
        ])

    @Test func manPageEscapesWhatRoffWouldInterpret() {
        #expect(
            Self.page.text(.man) == #"""
                .TH TOOL 1 "" "Martlet 1.0" "Martlet manual"
                .SH NAME
                tool \- do things
                .SH "SEE \(dqTHIS\(dq"
                The node\(aqs name: \fBtool \-\-all\fR lists the managers\(aq nodes, \fBa|b\fR
                and <c>.
                .PP
                \&.profile is a file
                .PP
                .RS 4
                .nf
                a \e b
                  .c \(aqd\(aq
                .fi
                .RE
                .TP
                \fB\-\-mode on|off\fR
                either \fBon|off\fR or *

                """#)
    }

    @Test func markdownEscapesMarkupAndTheBarsOfTables() {
        #expect(
            Self.page.text(.markdown) == #"""
                # tool

                Do things.

                ## See "this"

                The node's name: `tool --all` lists the managers' nodes, `a|b` and \<c\>.

                .profile is a file

                ```
                a \ b
                  .c 'd'
                ```

                | Flag | Meaning |
                |---|---|
                | `--mode on\|off` | either `on\|off` or \* |

                """#)
    }

    @Test(.enabled(if: Probe.hasProgram("man")))
    func manFormatsThePageWithoutWarnings() async throws {
        let directory = try TemporaryDirectory()
        try Files.write(directory.file("tool.1"), Array(Self.page.text(.man).utf8))
        let loop = try EventLoop(name: "man", time: HandClock())
        defer { loop.stop() }
        let output = try await ChildProcess.run(
            .init(Probe.program("man") ?? "man", ["--warnings", "-l", directory.file("tool.1")]), loop: loop)
        #expect(output.stderr.isEmpty, "\(String(decoding: output.stderr, as: UTF8.self))")
        #expect(String(decoding: output.stdout, as: UTF8.self).contains(".profile is a file"))
    }
}
