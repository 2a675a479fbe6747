selfHealing: {enabled: true, rebuildAfterNodeLoss: true}
