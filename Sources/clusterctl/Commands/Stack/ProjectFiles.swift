import APIClient
import Compose
import HTTP
import Model
import Platform
import Stacks

/// Files and folders of a project that its services mount read-only. Each travels as an image with one layer, so that it need not
/// exist on the nodes.
struct ProjectFiles {
    /// Which mounts travel.
    enum Choice {
        case all
        /// Those that a service does not yet mount from its node.
        case new
        /// Those that travelled in the last deployment.
        case same
        case none

        /// The value of `--files`, or else the default for the connection.
        init(_ arguments: Arguments, _ session: Session) throws {
            let word = try arguments.choice("files", of: ["send", "node"])
            self = word.map { $0 == "send" ? .all : .none } ?? (session.endpoint.isRemote ? .new : .same)
        }
    }

    static let option = Syntax.Option.value(
        "files", "WHERE",
        "For read-only mounts with relative paths: send the files, or use those of each node (default send if the daemon is remote)"
    )

    /// Bytes of the archive of one mount.
    static let limit = 64 << 20
    private static let repository = "project-files"

    /// The paths that no node has yet, by the names of their images.
    private var missing: [String: String] = [:]

    /// Turns bind mounts of a stack into mounts of images. Those with new content lack their digest until `send`.
    init(in stack: inout Stack, _ choice: Choice, _ session: Session) async throws {
        guard choice != .none, !stack.relativeSources.isEmpty,
            try await session.engine.releasesIfKept(of: stack.name) != nil
        else { return }
        let filter = EngineClient.filters(["label": ["\(Stack.nameLabel)=\(stack.name)"]])
        let present = try await session.engine.fetch([Service].self, ["services"], query: [filter])
        let known = present.flatMap(\.spec.taskTemplate.mountedImages).map { PinnedImage($0) }
        var names: [String: String] = [:]
        for (index, service) in stack.services.enumerated() {
            let former = present.first { $0.name == service.name }?.spec.taskTemplate.containerSpec?.mounts
            for (place, mount) in (service.spec.taskTemplate.containerSpec?.mounts ?? []).enumerated() {
                let before = former?.first { $0.target == mount.target }?.type
                if choice == .new, mount.type == .bind, mount.readOnly != true, before != .bind,
                    let path = mount.source, stack.relativeSources.contains(path)
                {
                    session.console.warn(of: [
                        "\(service.name) mounts \(path) of each node, not of this machine. Only read-only files (:ro) are sent"
                    ])
                }
                guard mount.type == .bind, mount.readOnly == true, let source = mount.source,
                    stack.relativeSources.contains(source),
                    choice == .all || before == .image || (choice == .new && before != .bind)
                else { continue }
                guard let path = BuildFiles.resolved(source), path != "/" else {
                    if choice == .new, before == nil { continue }
                    throw Failure(
                        "\(service.place(of: .mount(mount.target))): \(source), which is mounted at \(mount.target), does not exist"
                    )
                }
                if names[path] == nil { names[path] = try await Self.name(of: path) }
                let name = names[path] ?? ""
                let image = known.first { $0.name == name && $0.digest != nil }
                if image == nil { missing[name] = path }
                var layer = Mount(
                    type: .image, source: image?.description ?? name, target: mount.target, readOnly: true)
                layer.imageOptions = .init(subpath: Self.lastPart(of: path))
                stack.services[index].spec.taskTemplate.containerSpec?.mounts?[place] = layer
            }
        }
    }

    var isComplete: Bool { missing.isEmpty }

    /// Imports the new content, and writes its digests into the stack.
    func send(for stack: inout Stack, _ session: Session) async throws {
        var digests: [String: String] = [:]
        for (name, path) in missing.sorted(by: { $0.key < $1.key }) {
            // Web servers take the times of files for their versions, so new content gets a new time.
            let answer = try await session.engine.open(
                .post, ["images", "create"], query: [("fromSrc", "-")], headers: ["Content-Type": "application/x-tar"],
                body: Self.archive(of: path, time: session.now.seconds))
            var messages = ProgressMessages()
            let lines = try messages.feed(try await answer.body.collect(upTo: 1 << 20)) + (try messages.finish())
            digests[name] = try await session.engine.digest(ofNewImage: lines.last ?? "", clock: SystemTime())
            session.console.line(Terminal.harmless("files \(Self.lastPart(of: path)) sent"))
        }
        for (index, service) in stack.services.enumerated() {
            for (place, mount) in (service.spec.taskTemplate.containerSpec?.mounts ?? []).enumerated()
            where mount.type == .image {
                guard let name = mount.source, let digest = digests[name] else { continue }
                stack.services[index].spec.taskTemplate.containerSpec?.mounts?[place].source = "\(name)@\(digest)"
            }
        }
    }

    /// A name that changes with the content, and with nothing else.
    private static func name(of path: String) async throws -> String {
        var hasher = Digest.SHA256Hasher()
        var size = 0
        for try await piece in archive(of: path, time: 0) {
            size += piece.count
            guard size <= limit else {
                throw Failure(
                    "\(lastPart(of: path)) has more than \(limit >> 20) MiB, which is the most that a mount can send to the nodes",
                    hint: "Copy the files into the image, or put them on the nodes and deploy with --files node.")
            }
            hasher.update(piece)
        }
        return "\(repository):\(Digest.hex(hasher.finish().prefix(12)))"
    }

    /// The files belong to root and are readable by all, so that neither the user nor the umask of this machine matters.
    private static func archive(of path: String, time: Int64) -> HTTPBody {
        TarProcess.pack([
            "--format=gnu", "--sort=name", "--mtime=@\(time)", "--owner=0", "--group=0", "--numeric-owner",
            "--mode=a=rX,u+w",
            "--hard-dereference", "--exclude=.git", "-C", Files.parent(of: path), "--no-unquote", "--",
            lastPart(of: path),
        ])
    }

    private static func lastPart(of path: String) -> String { path.split(byte: "/").last.map(String.init) ?? "" }
}
