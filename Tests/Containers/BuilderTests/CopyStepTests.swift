import ContainerTestSupport
import Images
import Testing

@testable import Builder
@testable import Engine

/// The files that `COPY` gives, with real containers. The expected results are BuildKit's.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct CopyStepTests {
    private static func context(_ instructions: String) -> [UInt8] {
        BuildSite.context("FROM \(TestImage.tag)\nWORKDIR /o\n" + instructions) { tar in
            tar.add("src/", type: "5", mode: 0o700)
            tar.add("src/a/", type: "5", mode: 0o750)
            tar.add("src/empty/", type: "5", mode: 0o755)
            for path in ["p.json", "p-lock.json", "[id].js", "src/top.txt", "src/a/x.md", "src/a/b/deep.txt"] {
                tar.add(path, text: "1")
            }
            tar.add("src/loop", type: "2", link: ".")
        }
    }

    /// Expects the paths below `/o` after each instruction.
    private func check(_ cases: KeyValuePairs<String, String>) async throws {
        try await BuildSite.with { site in
            for (instructions, expected) in cases {
                let (image, _) = try await site.made(Self.context(instructions))
                let found = try await site.run(image, "cd /o; find . -mindepth 1 | cut -c3- | sort")
                #expect(found.joined(separator: " ") == expected, "\(instructions)")
            }
        }
    }

    @Test("a pattern may match nothing, and an existing directory needs no slash")
    func patterns() async throws {
        try await check([
            "COPY p.json yarn.lock* .npmr[c] ./": "p.json",
            "COPY extra-*.crt none/*.crt certs/": "",
            "COPY --from=\(TestImage.tag) /etc/passwd /publi[c] ./": "passwd",
            "COPY p*.json /o": "p-lock.json p.json",
            "COPY p.json p-lock.json /o": "p-lock.json p.json",
            "COPY src/a/b p.json new": "new new/deep.txt new/p.json",
            "COPY src/**/*.txt src/**/*.md ./": "x.md",
            "COPY [id].js ./": "[id].js",
        ])
    }

    @Test("--parents keeps paths from the top or from /./, and ** matches at every depth")
    func parents() async throws {
        try await check([
            "COPY --parents src/**/*.txt ./": "src src/a src/a/b src/a/b/deep.txt src/top.txt",
            "COPY --parents src/./a/b ./": "a a/b a/b/deep.txt",
            "COPY --parents src/*/./*.md ./": "x.md",
            "COPY --parents --exclude=src/a/b src/a [id].js none* ./": "[id].js src src/a src/a/x.md",
        ])
    }

    @Test("--exclude applies to matched files, and an exception keeps only what it names")
    func exclusions() async throws {
        try await check([
            "COPY --exclude=*-lock.json p* ./": "p.json",
            "COPY --exclude=* --exclude=!**/*.md src ./": "a a/x.md",
        ])
    }

    @Test("a new target has mode 755; parents keep their modes; --chmod takes symbols")
    func modes() async throws {
        try await BuildSite.with { site in
            let file = """
                COPY src plain
                COPY --parents src/a/x.md parents/
                COPY --chmod=go=rX src open
                COPY --chmod=+x --chown=$UNSET p.json ./
                """
            let script = "stat -c %a plain plain/a parents/src parents/src/a open/a open/top.txt p.json"
            let found = try await site.run(site.made(Self.context(file)).image, script)
            #expect(found == ["755", "750", "700", "750", "755", "644", "755"])
        }
    }

    @Test func filesThatWouldBeLostAreErrors() async throws {
        try await BuildSite.with { site in
            for (instruction, reason) in [
                ("COPY p*.json new", "For a directory, write /o/new/"),
                ("COPY p.json p-lock.json new", "For a directory, write /o/new/"),
                ("COPY --parents none ./", "does not exist"),
                ("COPY --parents src/loop/top.txt ./", "write /./ after the link"),
            ] {
                let error = try await site.build(Self.context(instruction)).error
                #expect(error?.contains(reason) == true, "\(instruction): \(error ?? "")")
            }
        }
    }
}
