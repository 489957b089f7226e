import Platform

/// The programs that work on volumes.
extension Program {
    static let btrfs = Program("btrfs", package: "btrfs-progs")
    static let mkfs = Program("mkfs.btrfs", package: "btrfs-progs", diesWithParent: true)
    static let rsync = Program("rsync")
    static let glusterfs = Program("glusterfs", package: "glusterfs-client")
    static let restic = Program("restic")
    static let rclone = Program("rclone")
    static let ssh = Program("ssh", package: "openssh-client")
    static let losetup = Program("losetup", package: "mount")
    static let mount = Program("mount")
    static let findmnt = Program("findmnt", package: "util-linux")
    static let find = Program("find", package: "findutils", diesWithParent: true)
    static let cp = Program("cp", package: "coreutils", diesWithParent: true)
    static let rm = Program("rm", package: "coreutils", diesWithParent: true)
    static let du = Program("du", package: "coreutils")
}
