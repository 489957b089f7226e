import APIClient
import Compose
import Glibc
import HTTP
import Model
import Platform
import Stacks

/// Files and folders of a project that its services mount. Each travels as an image with one layer, so that it need not exist on the
/// nodes. A read-only mount shows that image. A writable one becomes a volume, which the image fills.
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
        "For mounts with relative paths: send the files, or use those of each node (default send if the daemon is remote)"
    )

    private let getsData: Bool
    /// The archives that no node has yet, by the names of their images.
    private var missing: [String: ProjectArchive] = [:]
    /// The images that the stack uses at present.
    private var known: [PinnedImage] = []

    /// Turns bind mounts of a stack into mounts of images and volumes. Images with new content lack their digest until `send`.
    ///
    /// - Parameter getsData: whether the stack is a preview whose volumes get copies of other data.
    init(in stack: inout Stack, _ choice: Choice, getsData: Bool = false, _ session: Session) async throws {
        self.getsData = getsData
        guard choice != .none, !stack.relativeSources.isEmpty,
            try await session.engine.releasesIfKept(of: stack.name) != nil
        else { return }
        let present = try await session.engine.services(inStack: stack.name)
        known = present.flatMap(\.spec.taskTemplate.mountedImages).map { PinnedImage($0) }
        do {
            let places = try await ProjectPlaces.load(
                of: stack, present: present, isOnNode: choice == .same, session.engine
            ) {
                Files.isDirectory($0.absolute) ? .folder : Files.exists($0.absolute) ? .file : .missing
            }
            stack = try places.placedStack()
            try await seedVolumes(of: &stack, places, session)
        } catch let error as ComposeError {
            throw Failure("\(error)")
        }
        try await mountImages(in: &stack, choice, present: present)
    }

    var isComplete: Bool { missing.isEmpty }

    /// Imports the new content, and writes its digests into the stack.
    func send(for stack: inout Stack, _ session: Session) async throws {
        var pinned: [String: String] = [:]
        for (name, archive) in missing.sorted(by: { $0.key < $1.key }) {
            // Web servers take the times of files for their versions, so new content gets a new time.
            let answer = try await session.engine.open(
                .post, ["images", "create"], query: [("fromSrc", "-")], headers: ["Content-Type": "application/x-tar"],
                body: archive.body(time: session.now.seconds))
            var messages = ProgressMessages()
            let lines = try messages.feed(try await answer.body.collect(upTo: 1 << 20)) + (try messages.finish())
            let digest = try await session.engine.digest(ofNewImage: lines.last ?? "", clock: SystemTime())
            pinned[name] = "\(name)@\(digest)"
            session.console.line(Terminal.harmless("files \(archive.lastPart) sent"))
        }
        stack.changeMounts { mount in
            if mount.type == .image, let image = pinned[mount.source ?? ""] { mount.source = image }
            if let image = pinned[mount.volumeOptions?.seed?.image ?? ""] { mount.volumeOptions?.seed?.image = image }
        }
    }

    /// The image of an archive, with its digest if the stack has it already. Otherwise the archive is sent.
    private mutating func image(_ name: String, of archive: ProjectArchive) -> String {
        if let image = known.first(where: { $0.name == name && $0.digest != nil }) { return image.description }
        missing[name] = archive
        return name
    }

    // MARK: Read-only paths

    private mutating func mountImages(in stack: inout Stack, _ choice: Choice, present: [Service]) async throws {
        var names: [String: String] = [:]
        for (index, service) in stack.services.enumerated() {
            let former = present.first { $0.name == service.name }?.spec.taskTemplate.containerSpec?.mounts
            for (place, mount) in (service.spec.taskTemplate.containerSpec?.mounts ?? []).enumerated() {
                guard mount.type == .bind, mount.readOnly == true, let source = mount.source,
                    let written = stack.relativeSources[source]
                else { continue }
                let before = former?.first { $0.target == mount.target }
                if choice == .new, before?.type == .bind {
                    guard let onNode = before?.source, written.ends(onNode) else { continue }
                    stack.services[index].spec.taskTemplate.containerSpec?.mounts?[place].source = onNode
                    continue
                }
                let hasTravelled = before?.type == .image || before?.volumeOptions?.seed != nil
                guard choice != .same || hasTravelled else { continue }
                guard let path = Files.resolved(source), path != "/" else {
                    if choice == .new, before == nil { continue }
                    throw Failure(
                        "\(service.place(of: .mount(mount.target))): \(source), which is mounted at \(mount.target), does not exist"
                    )
                }
                let archive = ProjectArchive(path: path)
                if names[path] == nil { names[path] = try await archive.name() }
                guard let name = names[path] else {
                    throw Failure(
                        "\(archive.lastPart) has more than \(ProjectArchive.limit >> 20) MiB, which is the most that a mount can send to the nodes",
                        hint: "Copy the files into the image, or put them on the nodes and deploy with --files node.")
                }
                var layer = Mount(type: .image, source: image(name, of: archive), target: mount.target, readOnly: true)
                layer.imageOptions = .init(subpath: archive.lastPart)
                stack.services[index].spec.taskTemplate.containerSpec?.mounts?[place] = layer
            }
        }
    }

    // MARK: Writable paths

    private mutating func seedVolumes(of stack: inout Stack, _ places: ProjectPlaces, _ session: Session) async throws {
        // An earlier leader would only name the member of the mount that it does not know.
        if let new = places.volumes.first(where: { $0.presentSeed == nil }),
            let nodes = try? await session.engine.fetch([Node].self, ["nodes"]), !nodes.isEmpty,
            !nodes.contains(where: { $0.reaches(dispatchLevel: DispatchLevel.folders) })
        {
            throw Failure(
                "the cluster runs an earlier version, which cannot make a volume of \(new.path)",
                hint: "Upgrade clusterd on its nodes, or deploy with --files node to mount the paths of each node.")
        }
        for volume in places.volumes {
            let seed = try await seed(of: volume, in: stack.name, places) { session.console.warn(of: [$0]) }
            if !volume.exists, volume.presentSeed == nil, !getsData {
                let start = seed.image == nil ? "empty" : "with the files of the project"
                session.console.line(
                    Terminal.harmless("\(volume.path) becomes the volume \(volume.name), which begins \(start)"))
            }
            stack.changeMounts {
                if $0.volumeName == volume.name, $0.volumeOptions?.seed != nil { $0.volumeOptions?.seed = seed }
            }
        }
    }

    /// A folder whose volume exists keeps its seed, so that a change of its files replaces no task.
    private mutating func seed(
        of volume: ProjectVolume, in stack: String, _ places: ProjectPlaces, warn: (String) -> Void
    )
        async throws -> VolumeSeed
    {
        let former = volume.presentSeed ?? VolumeSeed()
        guard places.isMounted(volume.path) else {
            for part in places.newParts(of: volume) where Self.archive(of: part) != nil {
                warn(Self.staysHere(part, volume))
            }
            return former
        }
        guard let archive = Self.archive(of: volume.path) else {
            guard volume.isFile, former.image == nil else { return former }
            throw Failure(
                "the file \(volume.path) does not exist",
                hint: "Create it. The file in the volume \(volume.name) stays if a task has changed it.")
        }
        // Files that a container has written on this machine may be unreadable. That matters only if they are to travel.
        let name = access(archive.path, R_OK) == 0 ? try? await archive.name() : nil
        if let name, name == former.image.map({ PinnedImage($0).name }) { return former }
        if volume.exists, !volume.isFile {
            warn(Self.staysHere(volume.path, volume))
            // After `stack rm`, nodes without the volume still need a first content.
            if name == nil || volume.presentSeed != nil { return former }
        }
        guard let name else {
            if former.image != nil {
                warn(Self.staysHere(volume.path, volume))
                return former
            }
            throw Self.cannotTravel(volume, in: stack)
        }
        if volume.exists, volume.isFile {
            warn(
                "\(volume.path) replaces the file in the volume \(volume.name), unless a task has changed that. With :ro it always does"
            )
        }
        return VolumeSeed(image: image(name, of: archive), file: volume.isFile ? archive.lastPart : nil)
    }

    /// Nil if the project has nothing there.
    private static func archive(of path: ProjectPath) -> ProjectArchive? {
        guard let resolved = Files.resolved(path.absolute), (try? Files.list(resolved))?.isEmpty != true else {
            return nil
        }
        return ProjectArchive(path: resolved, isSeed: true)
    }

    private static func staysHere(_ path: ProjectPath, _ volume: ProjectVolume) -> String {
        "changes of \(path) do not arrive, because the volume \(volume.name) is filled only once. If no service writes there, add :ro to "
            + "the mounts of \(volume.path), and the files travel with each deployment"
    }

    private static func cannotTravel(_ volume: ProjectVolume, in stack: String) -> Failure {
        let onNode = "/srv/\(stack)/\(volume.path.absolute.split(byte: "/").last ?? "")"
        let slash = volume.isFile ? "" : "/"
        return Failure(
            "\(volume.path) cannot be read, or has more than the \(ProjectArchive.limit >> 20) MiB that a mount can send to the nodes",
            hint:
                "Copy it to a node with 'sudo rsync -a --numeric-ids --mkpath \(volume.path)\(slash) root@NODE:\(onNode)\(slash)', and mount "
                + "\(onNode) in its place. To begin without that data, move it out of the project.")
    }
}
