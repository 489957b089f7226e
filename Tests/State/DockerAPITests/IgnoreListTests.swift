import DockerAPI
import TestSupport
import Testing

struct IgnoreListTests {
    private func kept(_ list: String, _ paths: [String]) throws -> [String] {
        let ignored = try IgnoreList(Array(list.utf8))
        return paths.filter { !ignored.ignores($0.utf8) }
    }

    @Test(
        "scenarios.md, Build: `*`, then `!foo/*/quux` keeps foo/bar/quux/t.txt: the last line that matches decides"
    )
    func lastLineDecides() throws {
        let paths = ["foo/bar/quux/t.txt", "foo/bar/other", "quux/t.txt", "foo/quux/t.txt"]
        #expect(try kept("*\n!foo/*/quux\n", paths) == ["foo/bar/quux/t.txt"])
        let list = try IgnoreList(Array("*\n!foo/*/quux".utf8))
        #expect(list.ignores("foo".utf8) && list.mayKeep(below: "foo".utf8) && list.mayKeep(below: "foo/bar".utf8))
        #expect(!list.mayKeep(below: "bar".utf8))
        #expect(try kept("!a\na", ["a", "a/b"]).isEmpty)
    }

    @Test("comments, spaces, carriage returns, a byte-order mark and leading slashes")
    func spelling() throws {
        let list = "\u{FEFF}# no\r\n  /build/  \r\n\r\n!build/keep\n./x/../y\n.\n"
        #expect(try kept(list, ["build", "build/a", "build/keep", "y", "x", "src"]) == ["build/keep", "x", "src"])
        #expect(try IgnoreList(Array("\n# a\n/".utf8)).isEmpty)
    }

    @Test(
        "patterns",
        arguments: [
            ("*.md", "a.md", true), ("*.md", "d/a.md", false), ("**/*.md", "a.md", true), ("**/*.md", "d/e/a.md", true),
            ("a/**", "a/b/c", true), ("a/**", "a", false), ("**", "any/thing", true), ("a/**/z", "a/z", true),
            ("a/**/z", "a/b/c/z", true), ("a/**/z", "a/b", false), ("?", "ü", true), ("?", "ab", false),
            ("[a-c]x", "bx", true), ("[^a-c]x", "bx", false), ("[^a-c]x", "dx", true), ("\\*", "*", true),
            ("\\*", "a", false), ("a*c*e", "abcde", true), ("a*c*e", "abcd", false), ("", "a", false),
            ("**.pem", "a.pem", true), ("**.pem", "d/e/a.pem", true), ("**.pem", "d/a.pem2", false),
        ])
    func matching(_ pattern: String, _ path: String, _ expected: Bool) throws {
        #expect(try #require(PathPattern(pattern.utf8)).matches(path.utf8) == expected)
    }

    @Test("a list that would be misread is refused with its line")
    func encodings() throws {
        let little: [UInt8] = ".env\r\n".utf8.flatMap { [$0, 0] }
        let big: [UInt8] = ".env\r\n".utf8.flatMap { [0, $0] }
        let cases: [([UInt8], String)] = [
            ([0xFF, 0xFE] + little, "1: the text is UTF-16"), ([0xFE, 0xFF] + big, "1: the text is UTF-16"),
            (little, "1: the text is UTF-16"), (Array("a\n".utf8) + little, "2: the text is UTF-16"),
            (Array("# a\r.env\r".utf8), "1: the lines end with CR"), ([0x61, 0x0A, 0xE9], "2: the line is not UTF-8"),
        ]
        for (bytes, reason) in cases {
            let problem = #expect(throws: IgnoreList.Problem.self) { try IgnoreList(bytes) }
            #expect(problem?.description.hasPrefix(".dockerignore:" + reason) == true)
        }
        // A comment in Latin-1 does no harm.
        #expect(try IgnoreList([0x23, 0xE9, 0x0A, 0x61]).ignores("a".utf8))
    }

    @Test("names that are no UTF-8 are compared as bytes")
    func bytes() throws {
        let pattern = try #require(PathPattern([0x61, 0xE9]))
        #expect(pattern.matches([0x61, 0xE9]) && !pattern.matches([0x61, 0xE8]))
        #expect(try #require(PathPattern("a?".utf8)).matches([0x61, 0xE9]))
    }

    @Test("damaged patterns are refused with their line, and no pattern takes long")
    func damage() throws {
        for bad in ["[", "[a", "[]", "a\\", "[a-]", "[-a]"] { #expect(PathPattern(bad.utf8) == nil, "\(bad)") }
        let problem = #expect(throws: IgnoreList.Problem.self) { try IgnoreList(Array("ok\n[x\n".utf8)) }
        #expect(problem?.line == 2)
        #expect(throws: IgnoreList.Problem.self) { try IgnoreList(Array("!".utf8)) }
        let stars = try #require(PathPattern(String(repeating: "*a", count: 1_000).utf8))
        #expect(!stars.matches(String(repeating: "a", count: 900).utf8))
        var random = Seeded(1)
        var (patterns, lists) = (0, 0)
        for _ in 0..<2_000 {
            let bytes = (0..<12).map { _ in Array("ab*?[]^-\\/.!é".utf8).randomElement(using: &random) ?? 0 }
            if PathPattern(bytes)?.matches(bytes) != nil { patterns += 1 }
            if (try? IgnoreList(bytes).ignores(bytes)) != nil { lists += 1 }
        }
        #expect(patterns > 0 && lists > 0)
    }
}
