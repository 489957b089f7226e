import ContainerTestSupport
import Foundation
import HTTP
import Images
import Platform
import Synchronization
import TestSupport
import Testing

@testable import Builder
@testable import Engine

/// `ADD` of URLs and git repositories, from servers on loopback.
@Suite(.enabled(if: canRunContainers), .timeLimit(.minutes(15)))
struct RemoteSourceTests {
    private static let base = "FROM \(TestImage.tag)\n"

    /// Serves files, and counts who asks.
    private final class FileServer: Sendable {
        struct File: Sendable {
            var text: String
            var headers: HTTPHeaders = HTTPHeaders()
            var status = HTTPStatus.ok
        }

        let files = Mutex<[String: File]>([:])
        let asked = Mutex<[String]>([])
        private let server = Mutex<HTTPServer?>(nil)
        let address: String

        init(_ loop: EventLoop) throws {
            let handler = Mutex<HTTPHandler?>(nil)
            let server = HTTPServer(loop: loop) { request in
                guard let handler = handler.withLock({ $0 }) else { throw HTTPError(.serviceUnavailable, "starting") }
                return try await handler(request)
            }
            let place = try server.listen(on: .ipv4(.loopback, 0))
            address = "http://" + "\(place)".replacingOccurrences(of: "tcp://", with: "")
            self.server.withLock { $0 = server }
            handler.withLock {
                $0 = { [unowned self] request in
                    asked.withLock { $0.append(request.path) }
                    guard let file = files.withLock({ $0[request.path] }) else { throw HTTPError(.notFound, "none") }
                    return HTTPResponse(file.status, headers: file.headers, body: HTTPBody(file.text))
                }
            }
        }

        func put(_ path: String, _ file: File) { files.withLock { $0[path] = file } }
    }

    @Test("a URL's file has Docker's name, mode and time; it is cached by its content, and an archive stays one")
    func urls() async throws {
        try await BuildSite.with { site in
            let server = try FileServer(site.loop)
            let url = server.address
            server.put(
                "/a/tool.sh", .init(text: "one\n", headers: ["Last-Modified": "Sun, 06 Nov 1994 08:49:37 GMT"]))
            server.put("/moved", .init(text: "", headers: ["Location": "/a/tool.sh"], status: HTTPStatus(302)))
            var archive = TarBuilder()
            archive.add("inside", text: "x")
            server.put("/x.tar", .init(text: String(decoding: archive.finished, as: UTF8.self)))
            let context = BuildSite.context(
                Self.base + """
                    ADD \(url)/a/tool.sh?raw=1 /opt/
                    ADD --chown=www --chmod=755 \(url)/moved /usr/bin/tool
                    ADD \(url)/x.tar /
                    """)
            let (image, _) = try await site.made(context)
            let lines = try await site.run(
                image,
                "stat -c '%n %a %u %Y' /opt/tool.sh /usr/bin/tool /x.tar; cat /usr/bin/tool; ls /inside 2>&1 | wc -l")
            #expect(
                lines == [
                    "/opt/tool.sh 600 0 784111777", "/usr/bin/tool 755 33 784111777", "/x.tar 600 0 0", "one", "1",
                ])
            #expect(try await site.made(context).text.components(separatedBy: "Using cache").count == 4)
            server.put("/a/tool.sh", .init(text: "two\n"))
            #expect(try await site.run(site.made(context).image, "cat /usr/bin/tool") == ["two"])
        }
    }

    @Test("a checksum is held against the content, and saves the download where the step is in the cache")
    func checksums() async throws {
        try await BuildSite.with { site in
            let server = try FileServer(site.loop)
            server.put("/f", .init(text: "text"))
            let digest = "sha256:" + Digest.hex(Digest.sha256("text"))
            let good = BuildSite.context(Self.base + "ADD --checksum=\(digest) \(server.address)/f /f")
            _ = try await site.made(good)
            #expect(try await site.made(good).text.contains("Using cache"))
            #expect(server.asked.withLock { $0 } == ["/f"])
            server.put("/f", .init(text: "other"))
            let damaged = try await site.build(good, [("nocache", "1")])
            #expect(damaged.error?.contains("has the checksum sha256:") == true)
        }
    }

    @Test func failedDownloadSaysWhy() async throws {
        try await BuildSite.with { site in
            let server = try FileServer(site.loop)
            let url = server.address
            server.put("/loop", .init(text: "", headers: ["Location": "/loop"], status: HTTPStatus(302)))
            server.put("/", .init(text: "x"))
            let cases = [
                ("\(url)/none /f", "status code 404"), ("\(url)/loop /f", "redirects more than 10 times"),
                ("\(url)/ /d/", "cannot determine filename from url"), ("http://u:p@host/f /f", "without a user name"),
                ("git@host:team/a /a", "Use its https:// address"),
                ("--checksum=sha256:1 \(url)/f /f", "64 hexadecimal digits"),
                ("--checksum=\("sha256:" + String(repeating: "0", count: 64)) f /f", "must be the URL of a file"),
            ]
            for (arguments, reason) in cases {
                var text: String?
                do {
                    text = try await site.build(BuildSite.context(Self.base + "ADD \(arguments)")).error
                } catch { text = "\(error)" }
                #expect(text?.hasPrefix("Dockerfile:2: ") == true && text?.contains(reason) == true, "\(text ?? "")")
            }
        }
    }

    // MARK: git

    /// A repository with a submodule, served by git's own program, or as plain files.
    private struct GitSite {
        let folder: String
        let loop: EventLoop

        @discardableResult
        func git(_ arguments: String...) async throws -> String {
            let identity = [
                "-c", "user.name=t", "-c", "user.email=t@t", "-c", "protocol.file.allow=always", "-c",
                "init.defaultBranch=main",
            ]
            let output = try await ChildProcess.run(.init("git", identity + arguments), loop: loop)
            #expect(output.status.isSuccess, "git \(arguments): \(output.stderrText)")
            return output.stdoutText.trimmed
        }

        func make(_ name: String) async throws {
            try await git("init", "--quiet", "--bare", "\(folder)/served/\(name).git")
            try await git("clone", "--quiet", "\(folder)/served/\(name).git", "\(folder)/\(name)")
        }

        /// Writes a file, commits all, and brings it to where it is served.
        func commit(_ path: String, _ text: String, to name: String = "app") async throws {
            let (work, served) = ("\(folder)/\(name)", "\(folder)/served/\(name).git")
            try Files.createDirectories(Files.parent(of: "\(work)/\(path)"))
            try Files.write("\(work)/\(path)", Array(text.utf8))
            try await git("-C", work, "add", "--all")
            try await git("-C", work, "commit", "--quiet", "-m", path)
            try await git("-C", work, "push", "--quiet", "--all", served)
            try await git("-C", work, "push", "--quiet", "--tags", served)
            try await git("-C", served, "update-server-info")
        }

        func answer(_ request: HTTPRequest, isSmart: Bool) async throws -> HTTPResponse {
            guard isSmart else {
                let path = folder + "/served" + request.path
                guard request.query.items.isEmpty || request.path.hasSuffix("/info/refs"), !Files.isDirectory(path),
                    let bytes = try? Files.read(path)
                else { throw HTTPError(.notFound, "none") }
                return HTTPResponse(headers: ["Content-Type": "text/plain"], body: HTTPBody(bytes))
            }
            let question = request.target.cut(byte: "?").after.map(String.init) ?? ""
            let environment = [
                "GIT_PROJECT_ROOT": folder + "/served", "GIT_HTTP_EXPORT_ALL": "1", "PATH_INFO": request.path,
                "QUERY_STRING": question, "REQUEST_METHOD": request.method.name, "PATH": "/usr/bin:/bin",
                "CONTENT_TYPE": request.headers["Content-Type"] ?? "",
                "HTTP_CONTENT_ENCODING": request.headers["Content-Encoding"] ?? "",
                "HTTP_GIT_PROTOCOL": request.headers["Git-Protocol"] ?? "",
            ]
            let body = try await request.body.collect(upTo: 1 << 20)
            let output = try await ChildProcess.run(
                .init("git", ["http-backend"], environment: environment), input: body, loop: loop)
            let head = Array("\r\n\r\n".utf8)
            guard let end = output.stdout.indices.first(where: { output.stdout[$0...].starts(with: head) }) else {
                throw HTTPError(.internalServerError, output.stderrText)
            }
            var headers = HTTPHeaders()
            for line in String(decoding: output.stdout[..<end], as: UTF8.self).lines {
                let (name, value) = line.cut(byte: ":")
                headers[String(name)] = String(value ?? "").trimmed
            }
            return HTTPResponse(headers: headers, body: HTTPBody(Array(output.stdout[(end + 4)...])))
        }
    }

    @Test(
        "a git repository is added by branch, tag, commit and directory, and cached by its commit",
        .enabled(if: Probe.hasProgram("git"), "no git here"), arguments: [true, false])
    func repositories(isSmart: Bool) async throws {
        try await BuildSite.with { site in
            let served = GitSite(folder: site.folder.path + "/git", loop: site.loop)
            let server = HTTPServer(loop: site.loop) { try await served.answer($0, isSmart: isSmart) }
            let address = try server.listen(on: .ipv4(.loopback, 0))
            let root = "http://" + "\(address)".replacingOccurrences(of: "tcp://", with: "")
            let url = root + "/app.git"
            for name in ["app", "part"] { try await served.make(name) }
            try await served.commit("file", "part\n", to: "part")
            let work = served.folder + "/app"
            try await served.git("-C", work, "submodule", "--quiet", "add", root + "/part.git", "lib")
            try await served.commit("docs/page", "page\n")
            try await served.git("-C", work, "tag", "-a", "-m", "v1", "v1")
            try await served.commit("README", "one\n")
            try await served.commit("README", "two\n")
            let commit = try await served.git("-C", work, "rev-parse", "HEAD^")

            let context = BuildSite.context(
                Self.base + """
                    ADD \(url) /head
                    ADD \(url)#v1:docs /docs/
                    ADD \(url)?ref=\(commit) /old
                    ADD --keep-git-dir=true \(url)#main /kept
                    """)
            let script = """
                cat /head/README /head/lib/file /docs/page /old/README
                find /head /docs -name .git | wc -l; wc -c </kept/.git/HEAD
                """
            let (image, _) = try await site.made(context)
            #expect(try await site.run(image, script) == ["two", "part", "page", "one", "0", "41"])
            #expect(try await site.made(context).text.components(separatedBy: "Using cache").count == 5)
            try await served.commit("README", "three\n")
            let next = try await site.made(context)
            #expect(try await site.run(next.image, script) == ["three", "part", "page", "one", "0", "41"])

            for (reference, reason) in [
                ("none", "has no branch, tag or commit none"), ("main:none", "has no directory none"),
            ] {
                let answer = try await site.build(BuildSite.context(Self.base + "ADD \(url)#\(reference) /x"))
                #expect(answer.error?.contains(reason) == true, "\(answer.error ?? "")")
            }
            await server.shutdown(within: .seconds(1))
        }
    }
}
