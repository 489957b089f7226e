import ControlAPI
package import Model
package import Planning
import Platform
import Store

extension AccessView {
    /// Whether the caller may read the services of a stack that exists.
    func showsServices(of stack: String) -> Bool {
        snapshot.contains(Service.self) { $0.spec.stack == stack } && allows(.read, stack: stack, withRecord: false)
    }

    /// Checks that a caller with rights to some volumes may back up a stack, or test its backups.
    func checkRight(toBackupsOf stack: String?) throws(Refusal) {
        guard let stack else {
            throw Refusal(
                .forbidden, "Permission denied: \(caller) lacks write permission on all volumes. Name one of its stacks"
            )
        }
        guard showsServices(of: stack) else { throw Refusal(.notFound, "there is no stack \(stack.prefix(80))") }
        try checkOwner(of: stack)
    }

    /// Checks that the caller may have a copy of a stack's data: it could change the stack, and restore each of its volumes.
    package func checkRight(toDataOf stack: String) throws(Refusal) {
        guard !isWhole else { return }
        try checkOwner(of: stack)
        let places = MountingServices(snapshot).places(of: stack)
        let isDenied = { (record: ClusterVolume) in
            record.volume.isFolder
                ? policy?.allows(.admin, .service, labels: record.volume.labels ?? [:]) == false
                : !allows(.write, record)
        }
        guard let denied = places.first(where: isDenied) else { return }
        throw Refusal(
            .forbidden,
            "Permission denied: this makes a copy of the data of \(stack), and \(caller) lacks "
                + (denied.volume.isFolder
                    ? "admin permission on service for a bind mount" : "write permission on a volume")
                + " of that stack")
    }
}

extension MountingServices {
    /// The volumes and folders that the services of a stack mount, without the copies that were given up.
    package func places(of stack: String) -> [ClusterVolume] {
        snapshot.all(ClusterVolume.self) { record in
            record.isReleased != true && record.state != .expected
                && uses(of: record).contains { $0.service.spec.stack == stack }
        }
    }
}
