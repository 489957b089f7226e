import APIClient
import Compose
package import Model

extension ReleaseSpec {
    /// Keeps a deployment without builds from running a withdrawn image. A rollback stored before version 0.6.0 leaves that image
    /// in a one-time service, and a deployment keeps the digest that a service has.
    package mutating func avoidWithdrawnImages(since basis: StackBasis, present: [Service]) {
        guard basis.releases.last(where: { $0.isRollback || $0.state == .failed })?.isRollback == true,
            basis.unfinished.isEmpty, source == nil, !images.values.contains(where: \.isBuilt)
        else { return }
        for service in present {
            guard let name = service.name, basis.spec.spared.contains(name), !spared.contains(name),
                service.spec.isJob || service.spec.mayStayComplete,
                let wanted = basis.spec.images[name].map({ PinnedImage($0.name) }), wanted.digest != nil,
                let image = images[name], !image.isRefreshed, case let kept = PinnedImage(image.name),
                kept.familiarName == wanted.familiarName, kept.digest != wanted.digest,
                kept.digest == service.spec.pinnedImage.digest
            else { continue }
            images[name]?.name = wanted.description
            // Without `former`, the client has found nothing to change in it.
            if image.former == nil { spared.append(name) }
        }
    }
}
