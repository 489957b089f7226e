import DockerAPI
import Model
import Planning
import Platform

/// Rules for mounts of services. Errors use Docker's words.
enum MountValidation {
    private static let propagations: Set<String> = ["private", "rprivate", "slave", "rslave", "shared", "rshared"]

    static func check(_ mount: Mount) throws {
        let type = mount.type ?? .volume
        let wrong = { (why: String) in Refusal(.invalid, "invalid mount config for type \"\(type.rawValue)\": \(why)") }
        switch type {
        case .bind:
            guard let source = mount.source, source.hasPrefix("/") else {
                throw wrong("source must be an absolute path")
            }
            if let propagation = mount.bindOptions?.propagation, !propagation.isEmpty,
                !propagations.contains(propagation)
            {
                throw wrong("invalid propagation mode: \(propagation.prefix(40))")
            }
        case .tmpfs:
            guard mount.source?.isEmpty != false else { throw wrong("field Source must not be specified") }
        case .volume:
            let driver = mount.volumeOptions?.driverConfig?.name ?? ""
            if let source = mount.source, !source.isEmpty, driver.isEmpty || driver == "local" || mount.hasSnapshots,
                !ObjectName.isValid(source)
            {
                throw wrong(
                    "\"\(source.prefix(200))\" is not a volume name, which has two or more letters, digits, '_', '.' and '-'. "
                        + "For a directory of the node use type=bind")
            }
            if mount.hasSnapshots {
                do { _ = try VolumeSettings(mount.volumeOptions?.driverConfig?.options ?? [:]) } catch {
                    throw wrong(error.description)
                }
            }
            if let subpath = mount.volumeOptions?.subpath, !subpath.isEmpty {
                guard mount.source?.isEmpty == false else {
                    throw wrong("must not set Subpath when using anonymous volumes")
                }
                guard VolumeSubpath(subpath) != nil else { throw wrong(VolumeSubpath.rule) }
            }
            guard mount.volumeOptions?.seed?.isValid(subpath: mount.volumeOptions?.subpath) != false else {
                throw wrong("a Seed with a File needs an Image, and both File and Subpath must be one name")
            }
        case .cluster:
            guard let source = mount.source, !source.isEmpty else {
                throw wrong("field Source must be the name of a cluster volume")
            }
            guard !source.hasPrefix(bytes: "group:"), !mount.uses(".Node.") else {
                throw wrong(
                    "groups of volumes and placeholders of the node are not supported. Use a name such as data-{{.Task.Slot}}"
                )
            }
        case .image:
            guard mount.source?.isEmpty == false, mount.readOnly == true, mount.imageOptions?.isValid == true else {
                throw ServiceValidation.unsupported(
                    "a mount of type image that is not read-only, or whose Subpath is not one name")
            }
        case .npipe:
            throw ServiceValidation.unsupported(
                "a mount of type \(type.rawValue) (only volume, bind, tmpfs and cluster)")
        }
        if type != .bind, mount.bindOptions != nil { throw wrong("field BindOptions must not be specified") }
        if type != .volume, mount.volumeOptions != nil { throw wrong("field VolumeOptions must not be specified") }
        if type != .image, mount.imageOptions != nil { throw wrong("field ImageOptions must not be specified") }
        if type != .tmpfs, mount.tmpfsOptions != nil { throw wrong("field TmpfsOptions must not be specified") }
        guard mount.target.hasPrefix("/") else {
            throw Refusal(.invalid, "invalid mount target '\(mount.target)': must be an absolute path")
        }
    }
}
