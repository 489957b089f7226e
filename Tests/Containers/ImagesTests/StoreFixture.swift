import ContainerTestSupport
import Platform

@testable import Engine
@testable import Images

/// A layer's tar.
func layer(_ build: (inout TarBuilder) -> Void) -> [UInt8] {
    var tar = TarBuilder()
    build(&tar)
    return tar.finished
}

/// Runs `body` with a new store and a folder for its files.
func withStore(
    limits: ImageStore.Limits = .init(), time: any TimeSource = SystemTime(),
    _ body: (ImageStore, String) async throws -> Void
) async throws {
    let folder = try TestFolder()
    defer { folder.remove() }
    try await body(try ImageStore(directory: folder.path + "/store", limits: limits, time: time), folder.path)
}

func load(_ store: ImageStore, _ folder: String, _ archive: [UInt8]) async throws -> [Image] {
    let path = "\(folder)/\(Identifier.random()).tar"
    try Files.write(path, archive)
    return try await store.load(archive: path).map(\.image)
}

/// Where the topmost of these layers is unpacked.
func root(_ store: ImageStore, _ layers: [UInt8]...) throws -> String {
    let diffIDs = layers.map { ContentDigest(of: $0) }
    return "\(store.layers.directory)/\(LayerChain(diffIDs).ids.last?.hex ?? "none")/diff"
}

/// Whether nothing is left of any image.
func isEmpty(_ store: ImageStore) throws -> Bool {
    let directories = ["/incoming", "/l", "/replaced"].map { store.layers.directory + $0 }
    return try (directories + [store.content.directory + "/blobs/sha256", store.content.incoming])
        .allSatisfy { try Files.list($0).isEmpty } && store.layers.list().isEmpty
}

/// Mounts an image as for a container and runs `body` with its root.
func withMounted(
    _ image: Image, of store: ImageStore, in folder: String, body: (String) throws -> Void
) async throws {
    let paths = ContainerPaths(id: "c", directories: ContainerDirectories(data: folder, run: folder))
    for path in [paths.root, paths.upper, paths.work] { try Files.createDirectories(path) }
    let layers = try await store.mountableLayers(of: image)
    try await runOnThread(named: "mount") { try OverlayMount.mount(layers, paths: paths) }
    defer { try? Mounts.detach(paths.root) }
    try body(paths.root)
}
