import APIClient
import Compose
import Glibc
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

    static let updateOption = Syntax.Option.repeated(
        "update-files", "PATH",
        "Copy the changes of this writable directory of the project to its volume. Files that tasks have written stay")

    private let getsData: Bool
    private let project: String
    /// See `Stack.updatedPaths`.
    private let updatedPaths: [String]
    private var omissions: [Omission] = []
    /// For a staging stack, the paths of the project in which production keeps data.
    private var withheld: [String] = []
    /// The archives that no node has yet, by the names of their images.
    private var missing: [String: ProjectArchive] = [:]
    /// The images that the stack uses at present.
    private var known: [PinnedImage] = []

    /// Turns bind mounts of a stack into mounts of images and volumes. Images with new content lack their digest until `send`.
    ///
    /// - Parameter getsData: whether the stack is a preview whose volumes get copies of other data.
    init(in stack: inout Stack, _ given: Choice, getsData: Bool = false, _ session: Session) async throws {
        self.getsData = getsData
        project = stack.projectDirectory
        updatedPaths = stack.updatedPaths
        // On a node, production may mount the project's paths themselves.
        let choice = stack.production == nil || given == .none ? given : .all
        guard choice != .none, !stack.relativeSources.isEmpty else { return }
        withheld = try await Self.productionData(in: stack, session)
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
        stack.omissions += omissions
    }

    /// The mounted directories that a staging stack must not copy. Only a refresh protects and anonymizes production's data.
    private static func productionData(in stack: Stack, _ session: Session) async throws -> [String] {
        guard let production = stack.production else { return [] }
        let written = try await session.engine.services(inStack: production)
            .flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }.compactMap(\.writableFolder)
        let shared = stack.relativeSources.filter { source, _ in
            written.contains { Files.isWithin(source, $0) || Files.isWithin($0, source) }
        }
        for (source, path) in shared.sorted(by: { $0.key < $1.key }) {
            guard Files.isDirectory(source), stack.writes(to: source) else {
                throw Failure(
                    "\(path) may have data of \(production), so \(stack.name) cannot mount it",
                    hint: "Give the service another mount in \(Project.stagingFiles[0]).")
            }
            session.console.warn(of: [
                "\(stack.name) does not get the files of \(path), because \(production) writes there"
            ])
        }
        return shared.values.map(\.absolute)
    }

    var isComplete: Bool { missing.isEmpty }
    /// The pointers of Git LFS in the new content.
    var pointers: [String] { missing.values.flatMap { LFSPointer.all(in: $0.path) } }

    /// Imports the new content, and writes its digests into the stack.
    func send(for stack: inout Stack, _ session: Session) async throws {
        var pinned: [String: String] = [:]
        for (name, archive) in missing.sorted(by: { $0.key < $1.key }) {
            // Web servers take the times of files for their versions, so new content gets a new time.
            let bytes = try await archive.bytes(time: session.now.seconds)
            let digest = try await session.engine.importProjectFiles(bytes, of: stack.name)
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

    /// The name of an archive's image; nil if it is too large. Unchanged files keep the image that version 0.5.0 has
    /// sent, because another one would replace their tasks.
    private mutating func name(of archive: ProjectArchive, at path: ProjectPath) async throws -> String? {
        guard let name = try await archive.name() else { return nil }
        let names = known.map(\.name)
        guard !names.isEmpty, !names.contains(name), let legacy = try await archive.legacyName(), names.contains(legacy)
        else { return name }
        guard try await archive.differsFromLegacy() else { return legacy }
        if isUpdated(path) { return name }
        omissions.append(
            Omission(
                "an earlier version has sent \(path) without its owners and modes",
                remedy: Omission.updateAdvice(for: path.description)))
        return legacy
    }

    private func isUpdated(_ path: ProjectPath) -> Bool { updatedPaths.contains(where: path.isNamed) }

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
                let archive = ProjectArchive(path: path, project: project)
                if names[path] == nil { names[path] = try await self.name(of: archive, at: written) }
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
        for volume in places.volumes {
            let seed = try await seed(of: volume, in: stack, places) { session.console.warn(of: [$0]) }
            if !volume.exists, volume.presentSeed == nil, !getsData {
                let start = seed.image == nil ? "empty" : "with the files of the project"
                session.console.line(
                    Terminal.harmless("\(volume.path) becomes the volume \(volume.name), which starts \(start)"))
            }
            stack.changeMounts {
                if $0.volumeName == volume.name, $0.volumeOptions?.seed != nil { $0.volumeOptions?.seed = seed }
            }
        }
    }

    /// A directory whose volume exists keeps its seed unless the user asks for an update, so that a change of its files
    /// replaces no task.
    private mutating func seed(
        of volume: ProjectVolume, in stack: Stack, _ places: ProjectPlaces, warn: (String) -> Void
    ) async throws -> VolumeSeed {
        let former = volume.presentSeed ?? VolumeSeed()
        guard places.isMounted(volume.path) else {
            for part in places.newParts(of: volume) where archive(of: part) != nil {
                omissions.append(
                    Omission(
                        "the files of \(part) are not copied, because it is a part of the volume \(volume.name)",
                        remedy: "Mount \(volume.path) too. Then: " + Omission.updateAdvice(for: volume.path.description)
                    ))
            }
            return former
        }
        guard let archive = archive(of: volume.path) else {
            guard volume.isFile, former.image == nil else { return former }
            throw Failure(
                "the file \(volume.path) does not exist",
                hint: "Create it. The file in the volume \(volume.name) stays if a task has changed it.")
        }
        let hasDatabase = !volume.isFile && stack.hasDatabase(in: volume.name)
        let updates = !volume.isFile && isUpdated(volume.path)
        guard !updates || !hasDatabase else {
            throw Failure(
                "cannot update the files of \(volume.path), because a database keeps its data there",
                hint: "Mixing two versions of its files would corrupt it. Load a dump instead.")
        }
        // The project's copy of a database is not a change that anybody expects to arrive.
        if hasDatabase, volume.exists, volume.presentSeed != nil { return former }
        // Files that a container has written on this machine may be unreadable. That matters only if they are to
        // travel.
        let name = access(archive.path, R_OK) == 0 ? try? await self.name(of: archive, at: volume.path) : nil
        let isSame = name != nil && name == former.image.map { PinnedImage($0).name }
        if isSame, !updates || former.updates == true { return former }
        guard let name else {
            guard !updates, former.image != nil || volume.exists && !volume.isFile else {
                throw Self.cannotTravel(volume, in: stack.name)
            }
            omissions.append(
                Omission(
                    "\(volume.path) cannot be read or has more than \(ProjectArchive.limit >> 20) MiB, so its changes are not copied",
                    remedy:
                        "Copy files into a task with 'clusterctl cp', or move the files that tasks do not need out of the project"
                ))
            return former
        }
        if volume.exists, volume.isFile {
            warn(
                "\(volume.path) replaces the file in the volume \(volume.name), unless a task has changed that. With :ro it always does"
            )
        } else if volume.exists, !updates {
            guard volume.presentSeed == nil else {
                omissions.append(.changedFiles(at: volume.path.description, volume: volume.name))
                return former
            }
            // After `stack rm`, nodes without the volume still need a first content. The node that has it compares the
            // files.
            warn("the volume \(volume.name) of \(volume.path) exists, and keeps its files")
        }
        var seed = VolumeSeed(image: image(name, of: archive), file: volume.isFile ? archive.lastPart : nil)
        if updates { seed.updates = true }
        return seed
    }

    /// Nil if the project has nothing there for the stack.
    private func archive(of path: ProjectPath) -> ProjectArchive? {
        guard !withheld.contains(path.absolute), let resolved = Files.resolved(path.absolute),
            (try? Files.list(resolved))?.isEmpty != true
        else {
            return nil
        }
        return ProjectArchive(path: resolved, isSeed: true, project: project)
    }

    private static func cannotTravel(_ volume: ProjectVolume, in stack: String) -> Failure {
        let onNode = "/srv/\(stack)/\(volume.path.absolute.split(byte: "/").last ?? "")"
        let slash = volume.isFile ? "" : "/"
        return Failure(
            "\(volume.path) cannot be read, or has more than the \(ProjectArchive.limit >> 20) MiB that a mount can send to the nodes",
            hint:
                "Copy it to a node with 'sudo rsync -a --numeric-ids --mkpath \(volume.path)\(slash) "
                + "root@NODE:\(onNode)\(slash)', and mount \(onNode) instead. "
                + "To begin without that data, move it out of the project.")
    }
}
