import DockerAPI
import Testing

@Suite(.timeLimit(.minutes(15))) struct NamePatternTests {
    /// What Go's regexp.MatchString says, or an equal text.
    @Test(
        arguments: [
            ("web", ["web", "my-web-1", "/web"], ["we", "Web"]),
            ("^/?web$", ["web", "/web"], ["web-1", "my-web"]),
            ("^shop-(web|db)-[0-9]+$", ["shop-web-1", "shop-db-12"], ["shop-web-", "shop-cache-1", "shop-web-1x"]),
            ("web|db", ["web", "mydb"], ["cache"]),
            ("^a{2,3}$", ["aa", "aaa"], ["a", "aaaa"]),
            ("^a{2,}b?$", ["aa", "aaaaab"], ["ab", "aabb"]),
            ("^a{2}$", ["aa"], ["a", "aaa"]),
            ("^[^a-c_]\\d\\w*$", ["x1", "-1ab_"], ["a1", "_1", "xx", "x1-"]),
            ("^[]a]+$", ["]a]"], ["b"]),
            ("^a.c$", ["abc", "a.c"], ["ac"]),
            ("^a\\.c$", ["a.c"], ["abc"]),
            ("^(a|b*)*c$", ["c", "abbac"], ["d"]),
            ("", ["", "all"], []),
            ("^$", [""], ["a"]),
            ("^(?:ab)+?$", ["abab"], ["aba"]),
            ("(?i)^web\\b", ["WEB-1"], ["webs"]),
            ("[[:digit:]]", ["web1"], ["web"]),
        ] as [(String, [String], [String])])
    func matchesAsGoDoes(_ text: String, _ matching: [String], _ others: [String]) {
        let pattern = NamePattern(text)
        for name in matching { #expect(pattern.matches(name), "\(text) and \(name)") }
        for name in others { #expect(!pattern.matches(name), "\(text) and \(name)") }
    }

    @Test(arguments: [
        "[", "(", "(a", "*", "a\\", "[z-a]", "(?x)a", "a{3,2}", "a{99999}", "\\1", "[a", "[[:letter:]]",
    ])
    func malformedTextMeansOnlyItself(_ text: String) {
        #expect(NamePattern(text).matches(text))
        #expect(!NamePattern(text).matches("a" + text + "a"))
        #expect(!NamePattern(text).matches("a"))
    }

    /// A matcher that tries one way after the other takes years for the first, and one that unfolds repetitions all memory for others.
    @Test func hostilePatternsEndSoon() {
        let name = String(repeating: "a", count: 255)
        #expect(!NamePattern("^(a+)+(a+)+(a|aa)*b$").matches(name))
        #expect(!NamePattern("((a{1000}){1000}){1000}").matches(name))
        #expect(!NamePattern(String(repeating: "(", count: 1_000)).matches(name))
        #expect(!NamePattern(String(repeating: "a?", count: 5_000)).matches(name))
        #expect(NamePattern(String(repeating: "a?", count: 255) + "$").matches(name))
    }
}
