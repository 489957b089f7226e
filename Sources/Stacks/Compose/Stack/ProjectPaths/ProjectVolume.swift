public import Model

/// A volume of a stack that stands for a writable path of its project.
public struct ProjectVolume: Sendable, Equatable {
    public let name: String
    public let path: ProjectPath
    /// Whether the path is a single file.
    public let isFile: Bool
    /// The seed that services of the stack mount it with at present; nil if none does.
    public var presentSeed: VolumeSeed?
    /// Whether a node has it, or may have it.
    public var exists = false

    /// A mount of the volume, or of a part of it.
    func mount(_ subpath: String, as original: Mount, stack: String) -> Mount {
        var options = Mount.VolumeOptions()
        // A bind mount hides what the image has at its place.
        options.noCopy = true
        options.labels = [Stack.nameLabel: stack, Label.projectPath.name: path.description]
        options.subpath = isFile ? path.parts.last : subpath.isEmpty ? nil : subpath
        options.seed = presentSeed ?? VolumeSeed()
        var mount = Mount(type: .volume, source: name, target: original.target, readOnly: original.readOnly)
        mount.volumeOptions = options
        return mount
    }
}
