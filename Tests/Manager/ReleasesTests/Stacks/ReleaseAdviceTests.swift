import APIClient
import Model
import Platform
import Testing

@testable import Releases

@Suite struct ReleaseAdviceTests {
    @Test func failedReleaseAdvisesTheRollbackOfItsStack() {
        let spec = ServiceSpec(name: "shop_job", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: "job:2")))
        var service = Service(id: "s", createdAt: Timestamp(seconds: 1), spec: spec)
        service.previousSpec = spec
        let failure = ConvergenceFailure.make(service, Convergence(service: service, tasks: [], nodes: [:]), "failed")
        let text = failure.description(inReleaseOf: "shop")
        #expect(text.contains("'clusterctl stack rollback shop'") && !text.contains("service rollback"))
        #expect(text.contains("'clusterctl service logs shop_job'"))
    }
}
