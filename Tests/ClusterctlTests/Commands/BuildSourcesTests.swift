import Glibc
import Platform
import TestSupport
import Testing

@testable import Compose
@testable import clusterctl

@Suite struct BuildSourcesTests {
    private static let files = [
        "Dockerfile": "FROM a\nCOPY src/ /src\nCOPY *.json /\n", ".dockerignore": "src/*.log", "src/main": "1",
        "package.json": "{}", "README": "1", "extra/file": "1",
    ]

    private func build(in directory: String, changing changes: [String: String] = [:]) throws -> StackBuild {
        for (name, text) in Self.files.merging(changes, uniquingKeysWith: { $1 }) {
            try Files.createDirectories(Files.parent(of: "\(directory)/\(name)"))
            try Files.write("\(directory)/\(name)", Array(text.utf8))
        }
        var build = StackBuild(image: "app", context: directory)
        build.contexts = ["extra": directory + "/extra"]
        return build
    }

    @Test(arguments: ["\n", "\r\n"], ["0", "123456789012"])
    func pointersOfGitLFSCountOnlyIfTheBuildReadsThem(lineEnd: String, size: String) throws {
        let folder = try TemporaryDirectory("sources")
        let pointer = [
            "version https://git-lfs.github.com/spec/v1", "oid sha256:" + String(repeating: "a", count: 64),
            "size " + size,
        ]
        .map { $0 + lineEnd }.joined()
        var files = ["src/logo.png", "src/big.log", "design.psd", "extra/font"].reduce(into: [:]) { $0[$1] = pointer }
        files["src/same-size"] = String(repeating: "x", count: pointer.utf8.count)
        let sources = try BuildSources(build(in: folder.file("a"), changing: files))
        #expect(sources.pointers == ["src/logo.png", "extra:font"])
        #expect(LFSPointer.all(in: folder.file("a/src")).sorted() == ["src/big.log", "src/logo.png"])
        #expect(LFSPointer.all(in: folder.file("a/design.psd")) == ["design.psd"])
    }

    @Test(arguments: [
        ("src/main", true), ("src/new", true), ("package.json", true), ("Dockerfile", true), ("extra/file", true),
        ("README", false), ("src/debug.log", false), ("src/.git/index", false),
    ])
    func anotherCheckoutDiffersOnlyInFilesThatTheBuildReads(name: String, differs: Bool) throws {
        let folder = try TemporaryDirectory("sources")
        let first = try BuildSources(build(in: folder.file("a"))).fingerprint(among: [])
        let second = try BuildSources(build(in: folder.file("b"), changing: [name: "FROM b"]))
        #expect(try (second.fingerprint(among: [first]) != first) == differs)
    }

    @Test(arguments: ["COPY . /", "COPY $DIR /", "COPY src /\nRUN --mount=target=/x make", "RUN make"])
    func allFilesCountIfTheDockerfileMayReadAny(steps: String) throws {
        let folder = try TemporaryDirectory("sources")
        let dockerfile = ["Dockerfile": "FROM a\n\(steps)\n"]
        let first = try BuildSources(build(in: folder.file("a"), changing: dockerfile)).fingerprint(among: [])
        let second = try build(in: folder.file("b"), changing: dockerfile.merging(["README": "2"]) { $1 })
        #expect(try BuildSources(second).fingerprint(among: [first]) != first)
    }

    @Test func argumentsTheTargetAndTheExecutableBitCount() throws {
        let folder = try TemporaryDirectory("sources")
        var build = try build(in: folder.path)
        var known = [try BuildSources(build).fingerprint(among: [])]
        build.arguments = ["A": "1"]
        known.append(try BuildSources(build).fingerprint(among: known))
        build.target = "test"
        known.append(try BuildSources(build).fingerprint(among: known))
        chmod(folder.file("src/main"), 0o755)
        known.append(try BuildSources(build).fingerprint(among: known))
        #expect(Set(known).count == 4)
    }

    @Test func filesThatWereNotTouchedAreNotRead() throws {
        let folder = try TemporaryDirectory("sources")
        let sources = try BuildSources(build(in: folder.file("a")))
        let first = try sources.fingerprint(among: [])
        try Files.remove(folder.file("a"))
        #expect(try sources.fingerprint(among: [first]) == first)
    }
}
