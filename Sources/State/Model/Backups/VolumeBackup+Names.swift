import Platform

/// The names and paths by which users know the backup of a volume.
extension VolumeBackup {
    /// The path in the container of an anonymous volume.
    private var anonymousPath: String? { volume.owner == nil ? nil : volume.labels?[Label.volumeTarget.name] }

    /// The name of its volume, or `SLOT:PATH` for an anonymous one, such as `shop_db.1:/var/lib/mysql`.
    public var displayName: String { anonymousPath.map { "\(volume.owner ?? ""):\($0)" } ?? volume.shortName }

    /// Whether a user can mean its volume by this name.
    public func isCalled(_ name: String) -> Bool { [volume.name, volume.shortName, displayName].contains(name) }

    /// The path of a file relative to the root of the volume; nil if it contains `..`.
    ///
    /// - Parameters:
    ///   - path: relative to that root already, or an absolute path in a container that has mounted the volume.
    ///   - mounts: those of the volume. One with a subpath shows only that part, such as a single file of a project.
    public func relativePath(of path: String, mounts: [Mount] = []) -> String? {
        let components = { (text: String) in text.split(byte: "/").filter { $0 != "." } }
        let parts = components(path)
        let targets = (uses ?? []).flatMap(\.paths) + [anonymousPath].compactMap(\.self)
        let depths = targets.map(components).filter { parts.starts(with: $0) }.map(\.count)
        let depth = path.hasPrefix(bytes: "/") ? depths.max() ?? 0 : 0
        let subpath = mounts.first { components($0.target) == Array(parts.prefix(depth)) }?.volumeOptions?.subpath
        let whole = components(subpath ?? "") + parts.dropFirst(depth)
        return whole.contains("..") ? nil : whole.joined(separator: "/")
    }
}
