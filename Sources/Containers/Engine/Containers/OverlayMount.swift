import CLinux
import Glibc
import Images
import Platform

/// A container's root file system: its image's layers below, its own writes above (overlayfs).
enum OverlayMount {
    /// mount(2) takes one page of options.
    private static let optionBytes = 4095

    /// Mounts the layers with the container's own writes on them at `paths.root`.
    ///
    /// The lower directories are named relative to the thread's own working directory, to save space: call it on a thread that ends
    /// afterwards. Blocks.
    ///
    /// - Parameter users: the range in which the owners of all files appear. The thread's new files then belong to its root.
    static func mount(_ layers: LayerDirectories, paths: ContainerPaths, users: UserRange? = nil) throws {
        guard let users else { return try mount(layers.links, in: layers.base, under: paths.bundle, paths) }
        // Linux 6.1 cannot map an overlay, so its layers are mapped. That includes the upper one, which thus holds an ordinary layer.
        let (lower, own) = (paths.mapped + "/layers", paths.mapped + "/own")
        try Files.createDirectories(paths.mapped, mode: 0o700)
        defer {
            for path in [lower, own] { try? Mounts.detach(path) }
            for path in [lower, own, paths.mapped] { rmdir(path) }
        }
        try Mounts.attach(users.mappedMount(of: layers.base), at: lower)
        try Mounts.attach(users.mappedMount(of: paths.bundle), at: own)
        // The overlay writes to the upper layer as the user who has mounted it.
        try users.ownNewFiles()
        try mount(layers.links, in: lower, under: own, paths)
    }

    /// - Parameter bundle: the folder with the upper and the work directory.
    private static func mount(_ links: [String], in base: String, under bundle: String, _ paths: ContainerPaths) throws
    {
        // From here on this thread alone has the working directory it sets.
        try ThreadIsolation.unshare(CLONE_FS, "working directory")
        try checked(chdir(base), "chdir", base)
        var options = options(links.reversed(), bundle)
        defer { try? Files.remove(paths.lower) }
        if options.utf8.count > optionBytes {
            options = Self.options(try numbered(links, of: base, in: paths.lower), bundle)
        }
        guard options.utf8.count <= optionBytes else {
            throw EngineError(.unsupported, "an image of \(links.count) layers is more than mount(2) takes")
        }
        try checked(cl_mount("overlay", paths.root, "overlay", 0, options), "mount", paths.root)
    }

    private static func options(_ lower: [String], _ bundle: String) -> String {
        "lowerdir=\(lower.joined(separator: ":")),upperdir=\(escaped(bundle))/upper,workdir=\(escaped(bundle))/work,index=off"
    }

    /// A comma would end the option. The kernel takes it, and a backslash, behind a backslash.
    static func escaped(_ path: String) -> String {
        String(
            decoding: path.utf8.flatMap { ",\\".utf8.contains($0) ? [UInt8(ascii: "\\"), $0] : [$0] }, as: UTF8.self)
    }

    /// The shortest names that there are, for hundreds of layers, in a folder that is the working directory then. Highest layer first,
    /// as `LayerStore` expects them where it looks for mounts.
    private static func numbered(_ links: [String], of base: String, in folder: String) throws -> [String] {
        try Files.createDirectories(folder)
        try checked(chdir(folder), "chdir", folder)
        return try links.reversed().enumerated().map { number, link in
            let name = String(number, radix: 36)
            try checked(symlink("\(base)/\(link)", name), "symlink", name)
            return name
        }
    }
}
