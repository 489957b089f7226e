import ContainerTestSupport
import Foundation
import HTTP
import Images
import Platform
import TestSupport
import Testing

@testable import Builder
@testable import Engine

/// `RUN --mount` with real containers.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct StepMountsTests {
    private static let base = "FROM \(TestImage.tag)\n"

    @Test("scenarios.md, Build: RUN leaves no trace of resolv.conf, hosts and hostname, nor of its mounts")
    func stubs() async throws {
        try await BuildSite.with { site in
            let file = """
                FROM scratch AS bare
                ADD root.tar /
                FROM bare
                RUN --mount=type=cache,target=/var/cache/x --mount=type=tmpfs,target=/scratch ["/bin/busybox", "touch", "/made"]
                """
            var archive = TarBuilder()
            let busybox = Files.exists("/bin/busybox") ? "/bin/busybox" : "/usr/bin/busybox"
            let bytes = try Files.read(busybox, limit: 16 << 20)
            archive.add("bin/busybox", content: bytes, mode: 0o755)
            for library in try Self.libraries(busybox) {
                archive.add(String(library.dropFirst()), content: try Files.read(library, limit: 64 << 20), mode: 0o755)
            }
            let context = BuildSite.context(file) { $0.add("root.tar", content: archive.finished) }
            let (image, _) = try await site.made(context)
            #expect(try await site.members(image) == ["made"])
            let usual = try await site.made(BuildSite.context(Self.base + "RUN touch /made"))
            #expect(try await site.members(usual.image) == ["made"])
        }
    }

    private static func libraries(_ program: String) throws -> [String] {
        let ldd = Process()
        ldd.executableURL = URL(fileURLWithPath: "/usr/bin/ldd")
        ldd.arguments = [program]
        let output = Pipe()
        ldd.standardOutput = output
        try ldd.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        ldd.waitUntilExit()
        return text.split(whereSeparator: \.isWhitespace).filter { $0.hasPrefix("/") }.map(String.init)
    }

    @Test("scenarios.md, Build: a secret is in the step that mounts it, and nowhere else")
    func secrets() async throws {
        try await BuildSite.with { site in
            let value = "value-\(Identifier.random())"
            let file =
                Self.base + """
                    RUN --mount=type=secret,id=k,target=/s/k grep -q '^value-' /s/k && stat -c %a /s/k
                    RUN test ! -s /s/k
                    """
            let object = try JSONEncoder().encode(["k": Data(value.utf8)]).base64EncodedString()
            let answer = try await site.build(BuildSite.context(file), headers: [BuildRequest.secretsHeader: object])
            #expect(answer.error == nil && answer.text.contains("\n400\n"))
            let search = try await ChildProcess.run(
                .init("grep", ["-rlF", "--devices=skip", value, site.folder.path]), loop: site.loop)
            #expect(search.stdoutText == "")
            let missing = try await site.build(
                BuildSite.context(Self.base + "RUN --mount=type=secret,id=k,required=true true"))
            #expect(missing.error?.hasPrefix("Dockerfile:2: the secret k was not given") == true)
        }
    }

    @Test("a cache mount has the owner that it asks for and can be read-only; programs run from a tmpfs")
    func mountOptions() async throws {
        try await BuildSite.with { site in
            let file =
                Self.base + """
                    RUN --mount=type=cache,target=/c touch /c/x
                    RUN --mount=type=cache,target=/c,uid=33 stat -c %u /c >/owner
                    RUN --mount=type=cache,target=/c,ro test -e /c/x && ! touch /c/y
                    RUN --mount=type=tmpfs,target=/t cp /bin/busybox /t/true && /t/true
                    """
            let lines = try await site.run(site.made(BuildSite.context(file)).image, "cat /owner")
            #expect(lines == ["33"])
        }
    }
}
